# SPDX-License-Identifier: Apache-2.0
# The tests of <folder>/<subfolder>/<unit>.cpp are in tests/<folder>/<subfolder>/<unit>_test.cpp. Folders under lib/
# leave out that prefix, as in an include.
add_subdirectory(support)

# unit_tests builds every program whose tests have the label unit; unit_tests_<folder> builds those of one folder.
add_custom_target(unit_tests)
foreach(folder base migration documents wire libvirt_glue kube cluster probe preflight launcher pressure daemon agent
    aggregator cli)
    add_custom_target(unit_tests_${folder})
    add_dependencies(unit_tests unit_tests_${folder})
    add_subdirectory(${folder})
endforeach()

foreach(folder lint e2e lab)
    add_subdirectory(${folder})
endforeach()
