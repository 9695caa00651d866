# SPDX-License-Identifier: Apache-2.0
# The tests of <folder>/<subfolder>/<unit>.cpp are in tests/<folder>/<subfolder>/<unit>_test.cpp. Folders under lib/
# leave out that prefix, as in an include.
include(ScoutTests)
add_subdirectory(support)

foreach(tier quick ci)
    add_dependencies(${tier}_tests scoutctl virt-scout-agent virt-scout-aggregator virt-scout-listener evacuation_simulation)
endforeach()

foreach(folder base migration documents wire libvirt_glue kube cluster probe preflight launcher pressure daemon agent
    rehearsal drain aggregator simulation listener cli answers tools lint compat e2e faults lab)
    scout_test_folder(${folder})
endforeach()
