# SPDX-License-Identifier: Apache-2.0
# Compatibility with earlier releases: their interface still exists, and their stored files open without loss.
# `own` tests use the fixtures in this folder; `released` tests use $SCOUT_TEST_DATA/../released.
scout_test(compat LABEL compat
    SOURCES readers_test.cpp
    LINK scout::agent scout::drain scout::preflight Boost::json)

if(NOT (TARGET scoutctl AND TARGET virt-scout-agent AND TARGET virt-scout-aggregator))
    return()
endif()

# scout_compat_test(NAME LABEL SCRIPT ARGUMENT…): runs SCRIPT with the folder of the programs and the arguments.
function(scout_compat_test name label script)
    add_test(NAME compat_${name}
        COMMAND Python3::Interpreter -B ${script} "${tested_programs}" ${ARGN}
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(compat_${name} PROPERTIES LABELS ${label} TIMEOUT 300
        ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/e2e"
        SKIP_REGULAR_EXPRESSION "no data: ;no cluster: ;nothing to check: ")
endfunction()

scout_compat_test(interface compat interface_test.py)
scout_compat_test(wire bed wire_test.py
    "${CMAKE_SOURCE_DIR}/build/launchers/launchers" "${CMAKE_SOURCE_DIR}/build/bed/bed")
set_tests_properties(compat_wire PROPERTIES TIMEOUT 900)
scout_compat_test(prestop_hook bed prestop_hook_test.py
    "${CMAKE_SOURCE_DIR}/build/launchers/launchers" "${CMAKE_SOURCE_DIR}/build/bed/bed")
set_tests_properties(compat_prestop_hook PROPERTIES TIMEOUT 900 COST 200)
scout_compat_test(drains bed stored_drains_test.py
    "${CMAKE_SOURCE_DIR}/build/launchers/launchers" "${CMAKE_SOURCE_DIR}/build/bed/bed")
set_tests_properties(compat_drains PROPERTIES TIMEOUT 2400 COST 200)
scout_compat_test(dump compat stored_dump_test.py)
foreach(which own released)
    scout_compat_test(${which}_files compat stored_files_test.py ${which})
    scout_compat_test(${which}_objects bed stored_objects_test.py "${CMAKE_SOURCE_DIR}/build/bed/bed" ${which})
endforeach()
