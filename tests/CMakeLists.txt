# SPDX-License-Identifier: Apache-2.0
# Mirrors the tree: tests/<folder>/<unit>_test.cpp, one program for each library.
add_subdirectory(support)
# What the asan and tsan presets build: the programs whose tests carry the label unit.
add_custom_target(unit_tests)

foreach(folder base migration documents wire libvirt_glue kube cluster probe preflight launcher pressure daemon agent
    aggregator cli lint e2e lab)
    if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
        add_subdirectory(${folder})
    endif()
endforeach()
