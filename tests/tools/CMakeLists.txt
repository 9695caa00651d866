# SPDX-License-Identifier: Apache-2.0
# The scripts that decide whether the gate passes.
foreach(script check_syntax new_files packages steps test_summary)
    add_test(NAME tools_${script} COMMAND Python3::Interpreter -B ${script}_test.py -v
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(tools_${script} PROPERTIES LABELS unit TIMEOUT 120
        ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tools/lib")
endforeach()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    add_test(NAME tools_precompiled COMMAND Python3::Interpreter -B precompiled_test.py
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(tools_precompiled PROPERTIES LABELS unit TIMEOUT 120 ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}")
endif()
