# SPDX-License-Identifier: Apache-2.0
scout_test(preflight
    SOURCES network_test.cpp objects_test.cpp two_clusters.cpp volumes_test.cpp
    LINK scout::preflight scout::documents)
