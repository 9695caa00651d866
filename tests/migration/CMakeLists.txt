# SPDX-License-Identifier: Apache-2.0
scout_test(migration
    SOURCES
        core/label_syntax_test.cpp core/quantity_test.cpp
        cpu/baseline_test.cpp cpu/cpu_truth_test.cpp cpu/profile_test.cpp cpu/real_cpus_test.cpp
        cpu/upgrade_impact_test.cpp
        diagnosis/cause_owner_test.cpp diagnosis/cause_test.cpp diagnosis/requester_test.cpp diagnosis/stuck_test.cpp
        diagnosis/signatures_test.cpp diagnosis/stuck_twice_test.cpp
        evacuation/abort_time_test.cpp evacuation/evacuation_arrival_test.cpp evacuation/evacuation_end_test.cpp
        evacuation/evacuation_escalation_test.cpp evacuation/evacuation_leader_test.cpp
        evacuation/evacuation_outlook_test.cpp
        evacuation/evacuation_replacing_test.cpp evacuation/evacuation_test.cpp
        evacuation/evacuation_blocked_test.cpp evacuation/evacuation_retry_test.cpp evacuation/queue_turns_test.cpp
        evacuation/eviction_test.cpp evacuation/move_queue_test.cpp evacuation/vm_protection_test.cpp
        labels/captured_nodes_test.cpp labels/frozen_selectors_test.cpp labels/label_check_test.cpp
        labels/labels_test.cpp labels/stock_gate_test.cpp
        levels/matrix_test.cpp
        placement/added_selector_test.cpp placement/cheapest_change_test.cpp placement/comparison_test.cpp
        placement/named_target_test.cpp placement/node_selector_test.cpp placement/selector_syntax_test.cpp
        placement/target_pod_test.cpp
        policy/convergence_test.cpp policy/copy_speed_test.cpp policy/escalation_test.cpp
        policy/migration_policy_test.cpp policy/migration_settings_test.cpp policy/move_job_test.cpp
        pressure/eviction_order_test.cpp pressure/eviction_thresholds_test.cpp pressure/node_pressure_test.cpp
        pressure/node_shutdown_test.cpp pressure/pressure_relief_model_test.cpp pressure/pressure_relief_test.cpp
        pressure/pressure_report_test.cpp pressure/pressure_trend_test.cpp
        pressure/image_cleanup_test.cpp
        remedy/causes_test.cpp
        scheduler/packing_test.cpp scheduler/scheduling_filters_test.cpp
    LINK scout::migration scout::documents)

# Against the scheduler's own code: tests/bed/README.md.
scout_test(migration_bed
    SOURCES
        placement/bed_node_selector_test.cpp
        scheduler/bed_filters_test.cpp
    LINK scout::migration Boost::json
    LABEL bed TIER full)
