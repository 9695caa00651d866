# SPDX-License-Identifier: Apache-2.0
scout_test(migration
    SOURCES abort_time_test.cpp added_selector_test.cpp baseline_test.cpp captured_nodes_test.cpp
        cause_owner_test.cpp cause_test.cpp cheapest_change_test.cpp comparison_test.cpp convergence_test.cpp
        copy_speed_test.cpp cpu_truth_test.cpp escalation_test.cpp evacuation_arrival_test.cpp
        evacuation_end_test.cpp evacuation_escalation_test.cpp evacuation_leader_test.cpp
        evacuation_model_test.cpp evacuation_outlook_test.cpp evacuation_replacing_test.cpp
        evacuation_story.cpp evacuation_story_checks.cpp evacuation_test.cpp eviction_order_test.cpp
        eviction_test.cpp eviction_thresholds_test.cpp frozen_selectors_test.cpp label_check_test.cpp
        label_syntax_test.cpp labels_test.cpp matrix_test.cpp migration_policy_test.cpp
        migration_settings_test.cpp move_job_test.cpp move_queue_test.cpp named_target_test.cpp
        node_pressure_test.cpp node_selector_test.cpp node_shutdown_test.cpp packing_test.cpp
        pressure_relief_model_test.cpp pressure_relief_test.cpp pressure_report_test.cpp
        pressure_trend_test.cpp profile_test.cpp quantity_test.cpp real_cpus_test.cpp requester_test.cpp
        scheduling_filters_test.cpp selector_syntax_test.cpp stock_gate_test.cpp stuck_test.cpp
        stuck_twice_test.cpp target_pod_test.cpp upgrade_impact_test.cpp vm_protection_test.cpp
    LINK scout::migration scout::documents yaml-cpp)

# Against the scheduler's own code: tests/bed/README.md.
scout_test(migration_bed
    SOURCES bed_filters_test.cpp bed_node_selector_test.cpp
    LINK scout::migration Boost::json
    LABEL bed)
