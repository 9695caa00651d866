# SPDX-License-Identifier: Apache-2.0
# Compatibility with earlier releases: their interface still exists, and their stored files open without loss.
# `own` tests use the fixtures in this folder; `released` tests use $SCOUT_TEST_DATA/../released.
scout_test(compat LABEL compat
    SOURCES readers_test.cpp
    LINK scout::agent scout::drain scout::preflight Boost::json)

# scout_compat_test(NAME TIER KIND SCRIPT ARGUMENT…): runs SCRIPT with the folder of the programs and the arguments.
function(scout_compat_test name tier kind script)
    scout_entry(compat_${name} ${tier} ${kind} TIMEOUT 2400 COST 150 ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/e2e"
        SKIP "no data: " "no cluster: " "nothing to check: " PYTHON ${script} "${programs}" ${ARGN})
endfunction()

scout_compat_test(interface ci compat interface_test.py)
scout_compat_test(wire ci bed wire_test.py "${launchers}" "${bed}")
scout_compat_test(prestop_hook ci bed prestop_hook_test.py "${launchers}" "${bed}")
scout_compat_test(drains ci bed stored_drains_test.py "${launchers}" "${bed}")
scout_compat_test(older_drains full bed stored_drains_test.py "${launchers}" "${bed}")
scout_compat_test(older_wire full bed wire_test.py "${launchers}" "${bed}")
set_property(TEST compat_drains APPEND PROPERTY ENVIRONMENT SCOUT_COMPAT_RELEASES=0.9.0)
set_property(TEST compat_older_drains compat_older_wire APPEND PROPERTY ENVIRONMENT SCOUT_COMPAT_RELEASES=0.8.0)
scout_compat_test(disk_moves ci bed stored_disk_moves_test.py "${launchers}" "${bed}")
scout_compat_test(dump quick compat stored_dump_test.py)
foreach(which own released)
    scout_compat_test(${which}_files quick compat stored_files_test.py ${which})
    scout_compat_test(${which}_objects ci bed stored_objects_test.py "${bed}" ${which})
endforeach()
