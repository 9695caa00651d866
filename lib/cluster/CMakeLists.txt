# SPDX-License-Identifier: Apache-2.0
scout_library(cluster
    SOURCES
        settings_in_force.cpp
        advice/adviser.cpp advice/remedies.cpp advice/storage_context.cpp advice/network_context.cpp
        advice/disk_remedy.cpp
        diagnosis/cause_events.cpp diagnosis/cause_facts.cpp diagnosis/cause_story.cpp diagnosis/launcher_names.cpp
        diagnosis/move_requester.cpp diagnosis/own_acts.cpp diagnosis/stuck_moves.cpp diagnosis/migration_activity.cpp
        diagnosis/unseen_end.cpp diagnosis/watched_records.cpp diagnosis/move_evidence.cpp diagnosis/move_story.cpp
        diagnosis/move_transfer.cpp diagnosis/start_failure.cpp diagnosis/end_timeline.cpp
        disks/assumed_move.cpp disks/claim_quota.cpp disks/disk_plan.cpp disks/disk_planner.cpp disks/new_claim.cpp
        disks/preconditions.cpp disks/storage_index.cpp disks/storage_ledger.cpp
        evacuation/in_drain.cpp evacuation/evacuation_acts.cpp evacuation/evacuation_facts.cpp
        evacuation/hook_plugin.cpp evacuation/kubelet_stop.cpp evacuation/launcher_grace.cpp
        evacuation/protection_advice.cpp evacuation/stop_hook_patch.cpp
        evacuation/stop_hook_script.cpp evacuation/source_pod.cpp
        evacuation/stop_holders.cpp evacuation/vm_protection.cpp evacuation/dump_protection.cpp
        guard/change_rules.cpp guard/disk_rules.cpp guard/disk_state.cpp guard/field_owner.cpp guard/guard.cpp
        guard/lookups.cpp guard/migration_rules.cpp guard/network_signs.cpp guard/next_launcher.cpp guard/patches.cpp
        guard/start_rules.cpp guard/stop_rules.cpp guard/subject.cpp guard/target_search.cpp guard/disk_history.cpp
        guard/disk_text.cpp
        history/forecasts.cpp history/migration_history.cpp history/migration_overhead.cpp
        levels/host_model_placement.cpp levels/label_check.cpp levels/label_plan.cpp levels/level_keeper.cpp
        levels/levels.cpp levels/node_classes.cpp levels/placement_rules.cpp levels/profile_care.cpp levels/same_cpu.cpp
        logs/log_causes.cpp logs/log_lines.cpp logs/log_search.cpp logs/pod_logs.cpp
        manifest/block_yaml.cpp manifest/no_break_spaces.cpp manifest/json_stream.cpp manifest/manifest_values.cpp
        manifest/manifests.cpp manifest/pasted_text.cpp manifest/support_bundle.cpp manifest/text_encoding.cpp
        manifest/yaml_json.cpp manifest/yaml_scalar.cpp
        migrate/affinity_patch.cpp migrate/first_placement.cpp migrate/move_calls.cpp migrate/move_forecast.cpp
        migrate/move_manifest.cpp migrate/move_object.cpp migrate/move_progress.cpp migrate/running_move.cpp
        migrate/target_term.cpp migrate/term_json.cpp migrate/disk_forecast.cpp
        model/cpu_profile.cpp model/evacuation_rules.cpp model/find_vmi.cpp model/kubevirt_components.cpp
        model/kubevirt_version.cpp model/name_list.cpp model/node_profile.cpp model/node_state.cpp
        model/object_references.cpp model/objects.cpp model/told_events.cpp model/vmi_calls.cpp model/old_source_pod.cpp
        model/disk_move_record.cpp model/domain_records.cpp
        placement/move_hindrances.cpp placement/upgrade_answer.cpp placement/vm_placement.cpp placement/vm_reach.cpp
        placement/launcher_upgrade.cpp placement/not_migratable.cpp placement/vm_obstacles.cpp placement/vm_search.cpp
        placement/failed_migrations.cpp placement/pending_vmi.cpp placement/rules.cpp placement/target_conditions.cpp
        placement/refusal_events.cpp placement/target_change.cpp placement/pending_copy.cpp
        platform/longhorn_objects.cpp platform/operators.cpp platform/platforms.cpp platform/upgrade_waits.cpp
        platform/upgrade_failures.cpp
        policy/migration_numbers.cpp policy/move_policy.cpp policy/policy_answer.cpp policy/policy_body.cpp
        policy/policy_lint.cpp policy/policy_manifest.cpp policy/policy_review.cpp policy/tune_calls.cpp
        policy/tune_plan.cpp policy/tuned_policy.cpp policy/kustomizations.cpp policy/tune_advice.cpp
        pressure/launcher_standing.cpp pressure/relief_facts.cpp pressure/relief_rules.cpp
        scheduler/vm_networks.cpp scheduler/upgrade_objects.cpp scheduler/launcher_amounts.cpp
        scheduler/missing_launchers.cpp scheduler/object_index.cpp scheduler/read_guest_spec.cpp
        scheduler/read_scheduling.cpp scheduler/scheduled_pod.cpp scheduler/scheduling_objects.cpp
        scheduler/target_quota.cpp scheduler/target_rendering.cpp scheduler/vm_scheduling.cpp scheduler/state_claims.cpp
        scheduler/static_volumes.cpp scheduler/storage_objects.cpp
        source/byte_source.cpp source/collection.cpp source/dump_archive.cpp source/zip_links.cpp source/dump_files.cpp
        source/dump_reader.cpp source/dump_walk.cpp source/records.cpp source/api_reader.cpp source/dump_builder.cpp
        source/kept_fields.cpp source/kinds.cpp source/read.cpp source/bundle_coverage.cpp source/distributions.cpp
        source/excerpts.cpp source/gaps.cpp source/coverage.cpp
    PUBLIC scout::base scout::migration scout::kube
    PRIVATE Boost::json simdjson::simdjson PkgConfig::LIBYAML ZLIB::ZLIB ${CMAKE_DL_LIBS})
