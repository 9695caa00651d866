# SPDX-License-Identifier: Apache-2.0
# Two hosts with real guests. What takes minutes runs in the configuration `full` alone
# (ctest -C full -L lab), which tools/full does.
scout_program(lab_forecast SOURCES lab_forecast.cpp LINK scout::migration)

set(launchers "${CMAKE_SOURCE_DIR}/build/launchers/launchers")
set(tests lab lab_container_disks lab_launchers lab_forecast)
add_test(NAME lab COMMAND Python3::Interpreter -B lab_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME lab_container_disks COMMAND Python3::Interpreter -B container_disks_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME lab_launchers CONFIGURATIONS full
    COMMAND Python3::Interpreter -B launchers_test.py "${launchers}"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME lab_forecast CONFIGURATIONS full
    COMMAND Python3::Interpreter -B forecast_test.py "$<TARGET_FILE:lab_forecast>"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
if(TARGET scoutctl AND TARGET virt-scout-agent AND TARGET virt-scout-aggregator)
    add_test(NAME lab_agents CONFIGURATIONS full
        COMMAND Python3::Interpreter -B agents_test.py "$<TARGET_FILE_DIR:scoutctl>" "${launchers}"
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    add_test(NAME lab_evacuation CONFIGURATIONS full
        COMMAND Python3::Interpreter -B real_evacuation_test.py "$<TARGET_FILE_DIR:scoutctl>" "${launchers}"
            "${CMAKE_SOURCE_DIR}/build/bed/bed"
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    add_test(NAME lab_convergence CONFIGURATIONS full
        COMMAND Python3::Interpreter -B convergence_test.py "$<TARGET_FILE_DIR:scoutctl>" "${launchers}"
            "${CMAKE_SOURCE_DIR}/build/bed/bed"
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set(preflight -B preflight_test.py "${tested_programs}" "${launchers}" "${CMAKE_SOURCE_DIR}/build/bed/bed")
    add_test(NAME lab_preflight COMMAND Python3::Interpreter ${preflight} Story
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    add_test(NAME lab_preflight_faults CONFIGURATIONS full COMMAND Python3::Interpreter ${preflight} Faults
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    list(APPEND tests lab_agents lab_evacuation lab_convergence lab_preflight lab_preflight_faults)
endif()
set_tests_properties(${tests} PROPERTIES LABELS "lab" TIMEOUT 600
    RUN_SERIAL ON SKIP_REGULAR_EXPRESSION "no lab: ")
