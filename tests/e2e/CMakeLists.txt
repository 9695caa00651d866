# SPDX-License-Identifier: Apache-2.0
# The programs as they are shipped, started and asked as a user would, and the manifests.
scout_entry(e2e_manifests quick e2e SKIP "no kubectl: " PYTHON manifests_test.py "${CMAKE_SOURCE_DIR}/daemonset")
scout_entry(e2e_chart quick e2e SKIP "no helm: " PYTHON chart_test.py)
scout_entry(e2e_crds quick e2e PYTHON crds_test.py)
scout_entry(e2e_standalone quick e2e PYTHON standalone_test.py "${programs}" "${CMAKE_SOURCE_DIR}/samples")
scout_entry(e2e_alerts ci e2e SKIP "no prometheus: " PYTHON alerts_test.py)
scout_entry(e2e_distributions ci e2e SKIP "no kubectl: " "no lab: " PYTHON distributions_test.py "${programs}")
scout_entry(e2e_admission ci bed SKIP "no cluster: " PYTHON admission_test.py "${bed}")
scout_entry(e2e_rollout ci bed SKIP "no cluster: " PYTHON rollout_test.py "${bed}")
# The test bounds the agent's peak memory, so AddressSanitizer must not hold on to freed memory.
scout_entry(e2e_launchers ci e2e SKIP "no launchers: " PYTHON launchers_test.py "${programs}" "${launchers}"
    ENVIRONMENT ASAN_OPTIONS=quarantine_size_mb=0:detect_stack_use_after_return=0)

# One story for each feature.
foreach(name doctor fleet named_target)
    scout_stories(e2e_${name} quick ${name}_test.py)
endforeach()
scout_stories(e2e_exporter quick exporter_test.py SKIP "no prometheus: ")
scout_stories(e2e_prestop_basics quick prestop_test.py OPTIONS PreStopTest)
scout_stories(e2e_disk_move quick disk_move_test.py)

foreach(name clean_shutdown collect domain_events kubeconfig_only policies readers source_pod ui)
    scout_stories(e2e_${name} ci ${name}_test.py)
endforeach()
scout_stories(e2e_release_cleanup ci release_test.py OPTIONS -k test_1 -k test_5)
scout_stories(e2e_gitops ci gitops_test.py OPTIONS ServerSideTest)
scout_stories(e2e_monitoring ci monitoring_test.py COST 200 SKIP "no prometheus: ")
scout_stories(e2e_rehearsal ci rehearsal_test.py OPTIONS RandomClustersTest.test_sample
    RandomClustersTest.test_a_restart_takes_the_last_target UpgradeTest)
scout_stories(e2e_drain ci drain_test.py TIMEOUT 2400 COST 300 OPTIONS BasicsTest)
scout_stories(e2e_drain_gates ci drain_gates_test.py COST 200 OPTIONS GatesTest)
scout_stories(e2e_evacuation_basics ci evacuation_test.py OPTIONS -k "*.EvacuationTest.test_0*")
# An evacuation and a drain always use the minimal CRDs, as a fresh clone does.
set_tests_properties(e2e_prestop_basics e2e_drain_gates PROPERTIES ENVIRONMENT_MODIFICATION SCOUT_TEST_DATA=unset:)

foreach(name dirty_rates escalation evacuation hook_name migrate prestop release)
    scout_stories(e2e_${name} full ${name}_test.py)
endforeach()
scout_stories(e2e_gitops_client_side full gitops_test.py OPTIONS ClientSideTest)
scout_stories(e2e_drain_traffic full drain_gates_test.py OPTIONS LargeTrafficTest)
# The longest suites start first, so that the others run beside them.
set(long TIMEOUT 7200 COST 400)
scout_stories(e2e_rehearsal_many full rehearsal_test.py ${long} OPTIONS RandomClustersTest.test_many)
scout_stories(e2e_drain_many full drain_test.py ${long} OPTIONS ManyTest.test_random_clusters)
scout_stories(e2e_drain_kills full drain_test.py ${long} OPTIONS ManyTest.test_kills)
scout_stories(e2e_crowd full crowd_test.py OPTIONS CrowdTest)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
    scout_stories(e2e_crowd_default_times full crowd_test.py OPTIONS DefaultTimesTest)
    set_tests_properties(e2e_crowd_default_times PROPERTIES RUN_SERIAL ON)
endif()
