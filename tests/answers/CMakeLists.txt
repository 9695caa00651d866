# SPDX-License-Identifier: Apache-2.0
# scoutctl's answers on dumps that are shaped like those of real clusters. Each *_test.py is one test.
if(NOT TARGET scoutctl)
    return()
endif()
add_dependencies(unit_tests_answers scoutctl)

# These suites always run this build's scoutctl.
set(sanitized manual public_reports)

file(GLOB scripts CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *_test.py)
foreach(script IN LISTS scripts)
    string(REPLACE "_test.py" "" name ${script})
    set(scoutctl "${tested_programs}/scoutctl")
    if(name IN_LIST sanitized)
        set(scoutctl "$<TARGET_FILE:scoutctl>")
    endif()
    add_test(NAME answers_${name} COMMAND Python3::Interpreter -B "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
    # These are the longest unit suites. COST starts them first, so that no core is idle at the end.
    set_tests_properties(answers_${name} PROPERTIES LABELS unit TIMEOUT 600 COST 100
        ENVIRONMENT "SCOUTCTL=${scoutctl}")
endforeach()
