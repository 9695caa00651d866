# SPDX-License-Identifier: Apache-2.0
scout_test(cluster
    SOURCES
        settings_in_force_test.cpp
        diagnosis/cause_story_test.cpp
        evacuation/evacuation_acts_test.cpp evacuation/hook_plugin_test.cpp
        evacuation/kubelet_stop_test.cpp
        evacuation/launcher_grace_test.cpp evacuation/stop_hook_patch_test.cpp evacuation/vm_protection_test.cpp
        levels/label_check_test.cpp levels/label_plan_test.cpp levels/label_writing_test.cpp
        levels/level_keeper_property_test.cpp levels/level_keeper_test.cpp levels/levels_test.cpp
        levels/node_classes_test.cpp levels/placement_rules_test.cpp levels/profile_care_test.cpp
        manifest/block_yaml_test.cpp manifest/json_stream_test.cpp manifest/yaml_json_test.cpp
        migrate/affinity_patch_test.cpp migrate/first_placement_test.cpp migrate/move_calls_test.cpp
        migrate/move_forecast_test.cpp migrate/move_manifest_test.cpp migrate/move_object_test.cpp
        migrate/target_term_test.cpp
        model/cpu_profile_test.cpp model/evacuation_rules_test.cpp model/kubevirt_version_test.cpp
        model/node_profile_test.cpp model/node_state_test.cpp
        placement/move_hindrances_test.cpp placement/upgrade_answer_test.cpp placement/vm_placement_test.cpp
        placement/migration_history_test.cpp placement/vm_reach_test.cpp
        policy/migration_numbers_test.cpp policy/policy_lint_test.cpp policy/policy_review_test.cpp
        policy/tune_calls_test.cpp policy/tune_plan_test.cpp policy/tuned_policy_test.cpp
        pressure/launcher_standing_test.cpp pressure/relief_facts_test.cpp
        scheduler/scheduling_objects_test.cpp scheduler/vm_scheduling_test.cpp
        source/dump_test.cpp source/records_test.cpp
    LINK scout::cluster scout::documents scout::fleet Boost::json simdjson::simdjson ZLIB::ZLIB)

scout_test(cluster_guard
    SOURCES
        guard/change_test.cpp guard/disk_test.cpp guard/stop_test.cpp
    LINK scout::cluster Boost::json)

scout_test(cluster_disks
    SOURCES
        disks/claims_test.cpp disks/preconditions_test.cpp
    LINK scout::cluster scout::collect Boost::json)

# On a real API server: tests/bed/README.md.
scout_test(cluster_bed
    SOURCES
        evacuation/bed_evacuation_acts_test.cpp
        scheduler/bed_placing_test.cpp
        source/bed_live_test.cpp
    LINK scout::cluster scout::test_kube_bed simdjson::simdjson
    LABEL bed TIER ci WHOLE)

# By an evaluator in Go: tools/lib/go.sh.
scout_test(cluster_hook
    SOURCES
        evacuation/hook_condition_test.cpp
    LINK scout::cluster Boost::json
    LABEL bed TIER ci)

# Against the scheduler's own code: tests/bed/README.md.
scout_test(cluster_scheduling
    SOURCES
        scheduler/bed_scheduling_test.cpp scheduler/random_cluster.cpp
    LINK scout::cluster Boost::json simdjson::simdjson
    LABEL bed TIER full)
