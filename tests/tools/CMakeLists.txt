# SPDX-License-Identifier: Apache-2.0
# The scripts that decide whether the tests pass.
foreach(script check_syntax new_files packages steps test_summary)
    scout_entry(tools_${script} quick unit ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tools/lib" PYTHON ${script}_test.py -v)
endforeach()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    scout_entry(tools_precompiled ci unit ENVIRONMENT "CXX=${CMAKE_CXX_COMPILER}" PYTHON precompiled_test.py)
endif()
