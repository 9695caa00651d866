# SPDX-License-Identifier: Apache-2.0
scout_library(migration
    SOURCES
        core/feature_set.cpp core/interner.cpp core/label_syntax.cpp core/quantity.cpp core/verdict.cpp
        cpu/baseline.cpp cpu/cpu_map.cpp cpu/cpu_truth.cpp cpu/effective_set.cpp cpu/guest.cpp cpu/profile.cpp
        cpu/feature_fit.cpp cpu/model_order.cpp cpu/upgrade_impact.cpp cpu/libvirt_refusal.cpp
        diagnosis/cause_deletion.cpp diagnosis/cause_guest.cpp diagnosis/cause.cpp diagnosis/cause_order.cpp
        diagnosis/cause_votes.cpp diagnosis/causes.cpp diagnosis/requester.cpp diagnosis/stuck.cpp
        diagnosis/stuck_back_off.cpp diagnosis/stuck_marks.cpp diagnosis/stuck_twice.cpp diagnosis/stuck_words.cpp
        diagnosis/stuck_drains.cpp diagnosis/stuck_hangs.cpp diagnosis/evidence.cpp diagnosis/move_diagnosis.cpp
        diagnosis/signatures.cpp diagnosis/action_commands.cpp diagnosis/cause_timeline.cpp diagnosis/transfer_end.cpp
        diagnosis/cause_domain.cpp
        evacuation/abort_time.cpp evacuation/evacuation.cpp evacuation/evacuation_outlook.cpp
        evacuation/evacuation_reasons.cpp evacuation/eviction.cpp evacuation/move_queue.cpp evacuation/queue_turns.cpp
        evacuation/vm_protection.cpp evacuation/evacuation_types.cpp evacuation/evacuation_commands.cpp
        evacuation/evacuation_request.cpp evacuation/evacuation_states.cpp evacuation/evacuation_withdrawal.cpp
        events/domain_event.cpp events/migration_stats.cpp
        labels/frozen_selectors.cpp labels/label_check.cpp labels/label_profile.cpp labels/label_rules.cpp
        labels/labels.cpp labels/stock_gate.cpp
        levels/class_rows.cpp levels/matrix.cpp levels/node_class.cpp
        placement/cheapest_change.cpp placement/comparison.cpp placement/named_target.cpp placement/node_selector.cpp
        placement/selector_syntax.cpp placement/target_pod.cpp
        policy/convergence.cpp policy/copy_speed.cpp policy/escalation.cpp policy/migration_policy.cpp
        policy/migration_settings.cpp policy/move_job.cpp
        pressure/eviction_order.cpp pressure/eviction_thresholds.cpp pressure/node_pressure.cpp
        pressure/image_cleanup.cpp pressure/node_shutdown.cpp pressure/pressure_relief.cpp pressure/pressure_report.cpp
        pressure/pressure_trend.cpp pressure/requested_growth.cpp
        remedy/advice.cpp remedy/causes.cpp remedy/drain_causes.cpp remedy/end_causes.cpp remedy/known_messages.cpp
        remedy/messages.cpp remedy/migration_causes.cpp remedy/start_causes.cpp
        scheduler/filters.cpp scheduler/label_selector.cpp scheduler/node_filters.cpp scheduler/node_use.cpp
        scheduler/free_resources.cpp scheduler/packing.cpp scheduler/pod_affinity.cpp scheduler/pod_index.cpp
        scheduler/requests.cpp scheduler/node_marks.cpp scheduler/topologies.cpp scheduler/topology_spread.cpp
        scheduler/volumes.cpp
    PUBLIC scout::base)
