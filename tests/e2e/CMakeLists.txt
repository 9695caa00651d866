# SPDX-License-Identifier: Apache-2.0
# The programs as they are shipped, started and asked as a user would, and the manifests.
add_test(NAME e2e_manifests
    COMMAND Python3::Interpreter -B manifests_test.py "${CMAKE_SOURCE_DIR}/daemonset"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_manifests PROPERTIES LABELS "e2e" TIMEOUT 180
    SKIP_REGULAR_EXPRESSION "no kubectl: ")
if(NOT (TARGET scoutctl AND TARGET virt-scout-agent AND TARGET virt-scout-aggregator))
    return()
endif()
add_test(NAME e2e_standalone
    COMMAND Python3::Interpreter -B standalone_test.py
        "$<TARGET_FILE_DIR:scoutctl>" "${CMAKE_SOURCE_DIR}/samples"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_standalone PROPERTIES LABELS "e2e" TIMEOUT 180)

add_test(NAME e2e_launchers
    COMMAND Python3::Interpreter -B launchers_test.py
        "$<TARGET_FILE_DIR:scoutctl>" "${CMAKE_SOURCE_DIR}/build/launchers/launchers"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_launchers PROPERTIES LABELS "e2e" TIMEOUT 180
    SKIP_REGULAR_EXPRESSION "no launchers: ")

foreach(stories crowd escalation evacuation fleet migrate named_target policies)
    add_test(NAME e2e_${stories}
        COMMAND Python3::Interpreter -B ${stories}_test.py
            "$<TARGET_FILE_DIR:scoutctl>" "${CMAKE_SOURCE_DIR}/build/launchers/launchers"
            "${CMAKE_SOURCE_DIR}/build/bed/bed"
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(e2e_${stories} PROPERTIES LABELS "bed" TIMEOUT 1200 COST 100
        SKIP_REGULAR_EXPRESSION "no cluster: ")
endforeach()
