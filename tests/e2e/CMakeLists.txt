# SPDX-License-Identifier: Apache-2.0
# The programs as they are shipped, started and asked as a user would, and the manifests.
add_test(NAME e2e_manifests
    COMMAND Python3::Interpreter -B manifests_test.py "${CMAKE_SOURCE_DIR}/daemonset"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_manifests PROPERTIES LABELS "e2e" TIMEOUT 180
    SKIP_REGULAR_EXPRESSION "no kubectl: ")
add_test(NAME e2e_chart COMMAND Python3::Interpreter -B chart_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_chart PROPERTIES LABELS "e2e" TIMEOUT 600 SKIP_REGULAR_EXPRESSION "no helm: ")
add_test(NAME e2e_crds COMMAND Python3::Interpreter -B crds_test.py WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_crds PROPERTIES LABELS "e2e")
add_test(NAME e2e_alerts
    COMMAND Python3::Interpreter -B alerts_test.py
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_alerts PROPERTIES LABELS "e2e" TIMEOUT 600 SKIP_REGULAR_EXPRESSION "no prometheus: ")
if(NOT (TARGET scoutctl AND TARGET virt-scout-agent AND TARGET virt-scout-aggregator))
    return()
endif()
add_test(NAME e2e_standalone
    COMMAND Python3::Interpreter -B standalone_test.py
        "$<TARGET_FILE_DIR:scoutctl>" "${CMAKE_SOURCE_DIR}/samples"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_standalone PROPERTIES LABELS "e2e" TIMEOUT 180)

add_test(NAME e2e_distributions
    COMMAND Python3::Interpreter -B distributions_test.py "${tested_programs}"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_distributions PROPERTIES LABELS "e2e" TIMEOUT 600
    SKIP_REGULAR_EXPRESSION "no kubectl: ;no lab: ")

add_test(NAME e2e_admission
    COMMAND Python3::Interpreter -B admission_test.py "${CMAKE_SOURCE_DIR}/build/bed/bed"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_admission PROPERTIES LABELS "bed" TIMEOUT 600 SKIP_REGULAR_EXPRESSION "no cluster: ")

add_test(NAME e2e_rollout
    COMMAND Python3::Interpreter -B rollout_test.py "${CMAKE_SOURCE_DIR}/build/bed/bed"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_rollout PROPERTIES LABELS "bed" TIMEOUT 600 SKIP_REGULAR_EXPRESSION "no cluster: ")

add_test(NAME e2e_launchers
    COMMAND Python3::Interpreter -B launchers_test.py
        "$<TARGET_FILE_DIR:scoutctl>" "${CMAKE_SOURCE_DIR}/build/launchers/launchers"
    WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(e2e_launchers PROPERTIES LABELS "e2e" TIMEOUT 180
    SKIP_REGULAR_EXPRESSION "no launchers: "
    # The test bounds the agent's peak memory, so AddressSanitizer must not hold on to freed memory.
    ENVIRONMENT ASAN_OPTIONS=quarantine_size_mb=0:detect_stack_use_after_return=0)

# scout_stories(NAME SCRIPT [FULL] [SANITIZED] [OPTIONS …]): runs SCRIPT_test.py on a real API server. OPTIONS go to
# unittest. FULL leaves the tests to tools/full. SANITIZED always runs this build's programs.
function(scout_stories name script)
    cmake_parse_arguments(arg "FULL;SANITIZED" "" "OPTIONS" ${ARGN})
    if(arg_FULL)
        set(only CONFIGURATIONS full)
    endif()
    set(programs "${tested_programs}")
    if(arg_SANITIZED)
        set(programs "$<TARGET_FILE_DIR:scoutctl>")
    endif()
    add_test(NAME e2e_${name} ${only}
        COMMAND Python3::Interpreter -B ${script}_test.py
            "${programs}" "${CMAKE_SOURCE_DIR}/build/launchers/launchers"
            "${CMAKE_SOURCE_DIR}/build/bed/bed" ${arg_OPTIONS}
        WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(e2e_${name} PROPERTIES LABELS "bed" TIMEOUT 1200 COST 100
        SKIP_REGULAR_EXPRESSION "no cluster: ")
endfunction()

foreach(script fleet kubeconfig_only named_target policies source_pod)
    scout_stories(${script} ${script})
endforeach()
scout_stories(collect collect)
scout_stories(ui ui SANITIZED)
scout_stories(doctor doctor)
scout_stories(domain_events domain_events)
scout_stories(dirty_rates dirty_rates FULL)
scout_stories(release_cleanup release OPTIONS -k test_1 -k test_5)
scout_stories(gitops gitops OPTIONS ServerSideTest)
scout_stories(gitops_client_side gitops FULL OPTIONS ClientSideTest)
scout_stories(readers readers)
scout_stories(monitoring monitoring)
scout_stories(exporter exporter)
set_property(TEST e2e_monitoring e2e_exporter APPEND PROPERTY SKIP_REGULAR_EXPRESSION "no prometheus: ")
scout_stories(rehearsal rehearsal OPTIONS RandomClustersTest.test_sample
    RandomClustersTest.test_a_restart_takes_the_last_target UpgradeTest)
scout_stories(drain drain OPTIONS BasicsTest)
scout_stories(drain_gates drain_gates OPTIONS GatesTest)
scout_stories(disk_move disk_move)
set_tests_properties(e2e_drain PROPERTIES TIMEOUT 2400 COST 300)
set_tests_properties(e2e_drain_gates e2e_monitoring PROPERTIES COST 200)
scout_stories(evacuation_basics evacuation SANITIZED OPTIONS -k "*.EvacuationTest.test_0*")
scout_stories(prestop_basics prestop SANITIZED OPTIONS PreStopTest)
scout_stories(clean_shutdown clean_shutdown)
# An evacuation and a drain always use the minimal CRDs, as a fresh clone does.
set_tests_properties(e2e_prestop_basics e2e_drain_gates PROPERTIES ENVIRONMENT_MODIFICATION SCOUT_TEST_DATA=unset:)

foreach(script escalation evacuation hook_name migrate prestop release)
    scout_stories(${script} ${script} FULL)
endforeach()
scout_stories(rehearsal_many rehearsal FULL OPTIONS RandomClustersTest.test_many)
scout_stories(drain_many drain FULL OPTIONS ManyTest.test_random_clusters)
scout_stories(drain_traffic drain_gates FULL OPTIONS LargeTrafficTest)
scout_stories(drain_kills drain FULL OPTIONS ManyTest.test_kills)
# The longest suites start first, so that the others run beside them.
set_tests_properties(e2e_drain_many e2e_drain_kills e2e_rehearsal_many PROPERTIES TIMEOUT 7200 COST 400)
scout_stories(crowd crowd FULL OPTIONS CrowdTest)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    scout_stories(crowd_default_times crowd FULL OPTIONS DefaultTimesTest)
    set_tests_properties(e2e_crowd_default_times PROPERTIES RUN_SERIAL ON)
endif()
