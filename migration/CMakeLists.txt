# SPDX-License-Identifier: Apache-2.0
scout_library(migration
    SOURCES abort_time.cpp baseline.cpp cause.cpp cause_order.cpp cause_votes.cpp cause_words.cpp
        cheapest_change.cpp class_rows.cpp comparison.cpp convergence.cpp copy_speed.cpp cpu_map.cpp
        cpu_truth.cpp effective_set.cpp escalation.cpp evacuation.cpp evacuation_moves.cpp
        evacuation_outlook.cpp evacuation_reasons.cpp evacuation_release.cpp evacuation_steps.cpp eviction.cpp
        eviction_order.cpp eviction_thresholds.cpp feature_set.cpp frozen_selectors.cpp guest.cpp interner.cpp
        label_check.cpp label_profile.cpp label_rules.cpp label_syntax.cpp labels.cpp matrix.cpp
        migration_policy.cpp migration_settings.cpp move_job.cpp move_queue.cpp named_target.cpp
        node_class.cpp node_pressure.cpp node_selector.cpp node_shutdown.cpp packing.cpp pressure_relief.cpp
        pressure_report.cpp pressure_trend.cpp profile.cpp quantity.cpp requester.cpp scheduling/filters.cpp
        scheduling/label_selector.cpp scheduling/node_filters.cpp scheduling/node_use.cpp
        scheduling/pod_affinity.cpp scheduling/pod_index.cpp scheduling/requests.cpp
        scheduling/topology_spread.cpp scheduling/volumes.cpp selector_syntax.cpp stock_gate.cpp stuck.cpp
        stuck_back_off.cpp stuck_marks.cpp stuck_twice.cpp stuck_words.cpp target_pod.cpp upgrade_impact.cpp
        verdict.cpp vm_protection.cpp
    PUBLIC scout::base)
