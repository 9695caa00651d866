# SPDX-License-Identifier: Apache-2.0
# Script mode: writes one ctest entry for each GoogleTest suite of PROGRAM into OUTPUT.
# One process for each test would spend more time starting than testing under the sanitizers.
# An entry gets LABELS and its tier, which is TIER unless the list CI or FULL has the suite.
cmake_minimum_required(VERSION 3.25)
execute_process(COMMAND "${PROGRAM}" --gtest_list_tests OUTPUT_VARIABLE listing COMMAND_ERROR_IS_FATAL ANY)
# A suite's line is not indented, and its name ends with a dot.
string(REGEX MATCHALL "\n[A-Za-z0-9_/]+\\." suites "\n${listing}")
if(NOT suites)
    message(FATAL_ERROR "${PROGRAM} has no tests")
endif()
string(REGEX REPLACE "[\n.]" "" suites "${suites}")
foreach(suite IN LISTS CI FULL)
    if(NOT suite IN_LIST suites)
        message(FATAL_ERROR "${PROGRAM} has no suite ${suite}")
    endif()
endforeach()
set(entries "")
foreach(suite IN LISTS suites)
    set(tier ${TIER})
    set(limits "TIMEOUT 600")
    if(suite IN_LIST CI)
        set(tier ci)
        set(limits "TIMEOUT 1800 COST 150")
    elseif(suite IN_LIST FULL)
        # A sanitized build simulates about 20 times more slowly than an optimised one.
        set(tier full)
        set(limits "TIMEOUT 7200 COST 400")
    endif()
    string(APPEND entries
        "add_test(${NAME}.${suite} [[${PROGRAM}]] --gtest_filter=${suite}.*)\n"
        "set_tests_properties(${NAME}.${suite} PROPERTIES LABELS [[${tier};${LABELS}]] ${limits})\n")
endforeach()
file(WRITE "${OUTPUT}" "${entries}")
