# SPDX-License-Identifier: Apache-2.0
scout_library(migration
    SOURCES evacuation/abort_time.cpp cpu/baseline.cpp diagnosis/cause.cpp diagnosis/cause_order.cpp diagnosis/cause_votes.cpp diagnosis/cause_words.cpp
        placement/cheapest_change.cpp levels/class_rows.cpp placement/comparison.cpp policy/convergence.cpp policy/copy_speed.cpp cpu/cpu_map.cpp
        cpu/cpu_truth.cpp cpu/effective_set.cpp policy/escalation.cpp evacuation/evacuation.cpp evacuation/evacuation_moves.cpp
        evacuation/evacuation_outlook.cpp evacuation/evacuation_reasons.cpp evacuation/evacuation_release.cpp evacuation/evacuation_steps.cpp evacuation/eviction.cpp
        pressure/eviction_order.cpp pressure/eviction_thresholds.cpp core/feature_set.cpp labels/frozen_selectors.cpp cpu/guest.cpp core/interner.cpp
        labels/label_check.cpp labels/label_profile.cpp labels/label_rules.cpp core/label_syntax.cpp labels/labels.cpp levels/matrix.cpp
        policy/migration_policy.cpp policy/migration_settings.cpp policy/move_job.cpp evacuation/move_queue.cpp placement/named_target.cpp
        levels/node_class.cpp pressure/node_pressure.cpp placement/node_selector.cpp pressure/node_shutdown.cpp scheduler/packing.cpp pressure/pressure_relief.cpp
        pressure/pressure_report.cpp pressure/pressure_trend.cpp cpu/profile.cpp core/quantity.cpp diagnosis/requester.cpp scheduler/filters.cpp
        scheduler/label_selector.cpp scheduler/node_filters.cpp scheduler/node_use.cpp
        scheduler/pod_affinity.cpp scheduler/pod_index.cpp scheduler/requests.cpp
        scheduler/topology_spread.cpp scheduler/volumes.cpp placement/selector_syntax.cpp labels/stock_gate.cpp diagnosis/stuck.cpp
        diagnosis/stuck_back_off.cpp diagnosis/stuck_marks.cpp diagnosis/stuck_twice.cpp diagnosis/stuck_words.cpp placement/target_pod.cpp cpu/upgrade_impact.cpp
        core/verdict.cpp evacuation/vm_protection.cpp
    PUBLIC scout::base)
