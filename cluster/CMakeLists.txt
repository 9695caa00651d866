# SPDX-License-Identifier: Apache-2.0
scout_library(cluster
    SOURCES affinity_patch.cpp cause_facts.cpp cause_story.cpp cpu_profile.cpp drain_plan.cpp
        drain_summary.cpp dump.cpp dump_files.cpp dump_reader.cpp dump_walk.cpp evacuation_acts.cpp
        evacuation_facts.cpp evacuation_rules.cpp find_vmi.cpp first_placement.cpp hook_plugin.cpp
        host_model_placement.cpp json_stream.cpp kubevirt_version.cpp label_check.cpp label_plan.cpp
        launcher_grace.cpp launcher_names.cpp launcher_standing.cpp level_keeper.cpp levels.cpp live.cpp
        live_placing.cpp live_records.cpp manifest_values.cpp manifests.cpp migration_numbers.cpp
        move_calls.cpp move_forecast.cpp move_hindrances.cpp move_manifest.cpp move_object.cpp move_policy.cpp
        move_progress.cpp move_requester.cpp name_list.cpp node_classes.cpp node_profile.cpp node_state.cpp
        object_references.cpp objects.cpp own_acts.cpp placement_rules.cpp policy_answer.cpp policy_body.cpp
        policy_lint.cpp policy_manifest.cpp policy_review.cpp profile_care.cpp protection_advice.cpp
        read_scheduling.cpp records.cpp relief_facts.cpp relief_rules.cpp running_move.cpp scheduled_pod.cpp
        scheduling_objects.cpp settings_in_force.cpp stuck_moves.cpp target_rendering.cpp target_term.cpp
        term_json.cpp told_events.cpp tune_calls.cpp tune_plan.cpp tuned_policy.cpp twofold.cpp unseen_end.cpp
        upgrade_answer.cpp vm_placement.cpp vm_protection.cpp vm_reach.cpp vm_scheduling.cpp vm_search.cpp
        vmi_calls.cpp watched_records.cpp yaml_json.cpp
    PUBLIC scout::base scout::migration scout::kube
    PRIVATE Boost::json simdjson::simdjson yaml-cpp ZLIB::ZLIB)
