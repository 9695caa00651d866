# SPDX-License-Identifier: Apache-2.0
scout_library(cluster
    SOURCES migrate/affinity_patch.cpp diagnosis/cause_facts.cpp diagnosis/cause_story.cpp model/cpu_profile.cpp evacuation/drain_plan.cpp
        evacuation/drain_summary.cpp source/dump.cpp source/dump_files.cpp source/dump_reader.cpp source/dump_walk.cpp evacuation/evacuation_acts.cpp
        evacuation/evacuation_facts.cpp model/evacuation_rules.cpp model/find_vmi.cpp migrate/first_placement.cpp evacuation/hook_plugin.cpp
        levels/host_model_placement.cpp manifest/json_stream.cpp model/kubevirt_version.cpp levels/label_check.cpp levels/label_plan.cpp
        evacuation/launcher_grace.cpp diagnosis/launcher_names.cpp pressure/launcher_standing.cpp levels/level_keeper.cpp levels/levels.cpp source/live.cpp
        source/live_placing.cpp source/live_records.cpp manifest/manifest_values.cpp manifest/manifests.cpp policy/migration_numbers.cpp
        migrate/move_calls.cpp migrate/move_forecast.cpp placement/move_hindrances.cpp migrate/move_manifest.cpp migrate/move_object.cpp policy/move_policy.cpp
        migrate/move_progress.cpp diagnosis/move_requester.cpp model/name_list.cpp levels/node_classes.cpp model/node_profile.cpp model/node_state.cpp
        model/object_references.cpp model/objects.cpp diagnosis/own_acts.cpp levels/placement_rules.cpp policy/policy_answer.cpp policy/policy_body.cpp
        policy/policy_lint.cpp policy/policy_manifest.cpp policy/policy_review.cpp levels/profile_care.cpp evacuation/protection_advice.cpp
        scheduler/read_scheduling.cpp source/records.cpp pressure/relief_facts.cpp pressure/relief_rules.cpp migrate/running_move.cpp scheduler/scheduled_pod.cpp
        scheduler/scheduling_objects.cpp settings_in_force.cpp diagnosis/stuck_moves.cpp scheduler/target_rendering.cpp migrate/target_term.cpp
        migrate/term_json.cpp model/told_events.cpp policy/tune_calls.cpp policy/tune_plan.cpp policy/tuned_policy.cpp source/twofold.cpp diagnosis/unseen_end.cpp
        placement/upgrade_answer.cpp placement/vm_placement.cpp evacuation/vm_protection.cpp placement/vm_reach.cpp scheduler/vm_scheduling.cpp placement/vm_search.cpp
        model/vmi_calls.cpp diagnosis/watched_records.cpp manifest/yaml_json.cpp
    PUBLIC scout::base scout::migration scout::kube
    PRIVATE Boost::json simdjson::simdjson yaml-cpp ZLIB::ZLIB)
