# SPDX-License-Identifier: Apache-2.0
add_test(NAME lint COMMAND Python3::Interpreter -B lint.py "${CMAKE_SOURCE_DIR}"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME lint_self_test COMMAND Python3::Interpreter -B lint_self_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME lint_layers COMMAND Python3::Interpreter -B layers_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(lint lint_self_test lint_layers PROPERTIES LABELS "lint" TIMEOUT 60)
