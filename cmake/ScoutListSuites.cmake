# SPDX-License-Identifier: Apache-2.0
# Script mode: writes one ctest entry for each GoogleTest suite of PROGRAM into OUTPUT.
# One process for each test would spend more time starting than testing under the sanitizers.
execute_process(COMMAND "${PROGRAM}" --gtest_list_tests OUTPUT_VARIABLE listing COMMAND_ERROR_IS_FATAL ANY)
# A suite's line is not indented, and its name ends with a dot.
string(REGEX MATCHALL "\n[A-Za-z0-9_/]+\\." suites "\n${listing}")
if(NOT suites)
    message(FATAL_ERROR "${PROGRAM} has no tests")
endif()
set(entries "")
foreach(suite IN LISTS suites)
    string(REGEX REPLACE "[\n.]" "" suite "${suite}")
    string(APPEND entries
        "add_test(${NAME}.${suite} [[${PROGRAM}]] --gtest_filter=${suite}.*)\n"
        "set_tests_properties(${NAME}.${suite} PROPERTIES LABELS ${LABEL} TIMEOUT 600)\n")
endforeach()
file(WRITE "${OUTPUT}" "${entries}")
