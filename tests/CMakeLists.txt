# SPDX-License-Identifier: Apache-2.0
# The tests of <folder>/<subfolder>/<unit>.cpp are in tests/<folder>/<subfolder>/<unit>_test.cpp. Folders under lib/
# leave out that prefix, as in an include.
add_subdirectory(support)

# Debian's interpreter comes first, because tools/test installs PyYAML for it.
find_program(Python3_EXECUTABLE python3 HINTS /usr/bin)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Sanitized programs are five times slower, so tools/test gives most tests of whole programs those of build/dev.
# A test that names $<TARGET_FILE_DIR:scoutctl> always runs the programs of this build.
set(SCOUT_TESTED_PROGRAMS "" CACHE PATH "the folder of the programs for most tests (default: this build's)")
set(tested_programs "${CMAKE_RUNTIME_OUTPUT_DIRECTORY}")
if(SCOUT_TESTED_PROGRAMS)
    set(tested_programs "${SCOUT_TESTED_PROGRAMS}")
endif()

# The label tests/<folder> lets tools/test select one folder.
function(scout_test_folder folder)
    add_subdirectory(${folder})
    set_property(DIRECTORY ${folder} PROPERTY LABELS tests/${folder})
endfunction()

# unit_tests builds every program whose tests have the label unit; unit_tests_<folder> builds those of one folder.
add_custom_target(unit_tests)
foreach(folder base migration documents wire libvirt_glue kube cluster probe preflight launcher pressure daemon agent
    rehearsal drain aggregator simulation listener cli answers tools)
    add_custom_target(unit_tests_${folder})
    add_dependencies(unit_tests unit_tests_${folder})
    scout_test_folder(${folder})
endforeach()

foreach(folder lint compat e2e faults lab)
    scout_test_folder(${folder})
endforeach()
