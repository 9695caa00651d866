# SPDX-License-Identifier: Apache-2.0
scout_test(preflight
    SOURCES network_test.cpp objects_test.cpp two_clusters.cpp volumes_test.cpp
    LINK scout::preflight scout::documents)
target_compile_definitions(preflight_test PRIVATE SCOUT_DUMPS="${CMAKE_CURRENT_SOURCE_DIR}/dumps")
