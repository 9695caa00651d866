# SPDX-License-Identifier: Apache-2.0
# The checks of the fault run. The run itself is a step of tools/full.
add_test(NAME faults_invariants
    COMMAND Python3::Interpreter -B invariants_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(faults_invariants PROPERTIES LABELS "e2e" TIMEOUT 180)

if(COMMAND scout_stories)
    scout_stories(deadlines deadlines FULL)
    scout_stories(slots slots FULL)
endif()
