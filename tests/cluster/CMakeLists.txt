# SPDX-License-Identifier: Apache-2.0
scout_test(cluster
    SOURCES affinity_patch_test.cpp cause_story_test.cpp cpu_profile_test.cpp drain_plan_test.cpp
        dump_test.cpp evacuation_acts_test.cpp evacuation_rules_test.cpp first_placement_test.cpp
        hook_plugin_test.cpp json_stream_test.cpp label_check_test.cpp label_plan_test.cpp
        label_writing_test.cpp launcher_grace_test.cpp launcher_standing_test.cpp
        level_keeper_property_test.cpp level_keeper_test.cpp levels_test.cpp
        migration_numbers_test.cpp move_calls_test.cpp move_forecast_test.cpp move_manifest_test.cpp
        move_hindrances_test.cpp move_object_test.cpp node_classes_test.cpp
        node_profile_test.cpp node_state_test.cpp placement_rules_test.cpp
        policy_lint_test.cpp policy_review_test.cpp profile_care_test.cpp records_test.cpp
        relief_facts_test.cpp scheduling_objects_test.cpp settings_in_force_test.cpp
        target_term_test.cpp tune_calls_test.cpp tune_plan_test.cpp tuned_policy_test.cpp
        upgrade_answer_test.cpp vm_placement_test.cpp vm_protection_test.cpp vm_scheduling_test.cpp
        vm_reach_test.cpp yaml_json_test.cpp
    LINK scout::cluster scout::documents scout::fleet Boost::json simdjson::simdjson ZLIB::ZLIB)

# On a real API server: tests/bed/README.md.
scout_test(cluster_bed
    SOURCES bed_evacuation_acts_test.cpp bed_live_test.cpp bed_placing_test.cpp
    LINK scout::cluster scout::test_kube_bed simdjson::simdjson
    LABEL bed WHOLE)

# By an evaluator in Go: tools/lib/cel.sh.
scout_test(cluster_hook
    SOURCES hook_condition_test.cpp
    LINK scout::cluster Boost::json
    LABEL bed)
target_compile_definitions(cluster_hook_test PRIVATE
    SCOUT_BUILT_CEL="${CMAKE_SOURCE_DIR}/build/cel/cel")

# Against the scheduler's own code: tests/bed/README.md.
scout_test(cluster_scheduling
    SOURCES bed_scheduling_test.cpp random_cluster.cpp
    LINK scout::cluster Boost::json simdjson::simdjson
    LABEL bed)
