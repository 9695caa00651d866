# SPDX-License-Identifier: Apache-2.0
scout_test(aggregator GRPC
    SOURCES
        config_test.cpp end_to_end_test.cpp fleet_fixture.cpp running_aggregator.cpp start_test.cpp
        ../support/fake_hypervisor.cpp
        agents/agent_streams_test.cpp agents/agents_port_test.cpp agents/grpc_server_test.cpp
        agents/profile_bodies_test.cpp agents/reporting_test.cpp
        auth/agent_certificates_test.cpp auth/serving_authority_test.cpp auth/serving_certificates_test.cpp
        levels/level_labels_test.cpp
        preflight/peer_trust_test.cpp
        pressure/pressure_test.cpp
        query/event_stream_test.cpp query/fleet_service_test.cpp query/placement_test.cpp query/queries_test.cpp
        registry/document_nodes_test.cpp registry/fleet_matrix_test.cpp registry/registry_test.cpp
        registry/removed_guests_test.cpp registry/restart_test.cpp registry/shared_values_test.cpp
        registry/snapshot_test.cpp
    LINK scout::aggregator scout::agent scout::cli_fleet scout::test_kube scout::test_certificates)

# What the API server asks about objects that are made.
scout_test(aggregator_admission GRPC
    SOURCES
        levels/placement_admission_test.cpp
        migrate/target_admission_test.cpp
        policy/policy_admission_test.cpp
        runtime/loop_share_test.cpp
    LINK scout::aggregator Boost::json)

# Agents that tell by tokens who they are.
scout_test(aggregator_tokens GRPC
    SOURCES
        fleet_fixture.cpp
        agents/reports_tokens_test.cpp
        auth/cluster_token_owners_test.cpp
    LINK scout::aggregator scout::agent scout::test_kube)

# Moving VMs whose launchers were told to stop.
scout_test(aggregator_evacuations GRPC
    SOURCES
        fake_api.cpp mover_fixture.cpp
        evacuation/evacuation_desk_test.cpp evacuation/evacuation_orders_test.cpp evacuation/hook_keeper_test.cpp
        evacuation/inherited_deadlines_test.cpp evacuation/move_policies_test.cpp
        evacuation/source_pod_admission_test.cpp evacuation/vmi_failure_admission_test.cpp
        pressure/launcher_standings_test.cpp pressure/pressure_events_test.cpp pressure/pressure_relief_test.cpp
        pressure/relief_recall_test.cpp
    LINK scout::aggregator Boost::json
    CI HookKeeperTest)

# Why launchers ended, and who wanted migrations.
scout_test(aggregator_causes GRPC
    SOURCES
        causes_fixture.cpp fake_api.cpp mover_fixture.cpp
        diagnosis/cause_history_test.cpp diagnosis/launcher_ends_test.cpp diagnosis/migration_causes_test.cpp
        migrate/move_landings_test.cpp
        policy/policy_drift_test.cpp policy/tuned_policies_test.cpp
        query/cause_stories_test.cpp
    LINK scout::aggregator Boost::json)

# What users ask by way of the API server.
scout_test(aggregator_query GRPC
    SOURCES
        auth/access_reviews_test.cpp auth/front_proxy_test.cpp
        query/query_api_test.cpp query/cluster_outlook_questions_test.cpp query/cluster_questions_test.cpp
        query/status_query_test.cpp
    LINK scout::aggregator scout::cli_fleet scout::test_kube Boost::json)

# On a real API server: tests/bed/README.md.
scout_test(aggregator_bed GRPC
    SOURCES
        bed_cluster_fixture.cpp bed_faults_test.cpp bed_manifests_test.cpp bed_odd_clusters_test.cpp
        bed_rights_test.cpp bed_standing_by_test.cpp
        auth/bed_serving_certificates_test.cpp auth/bed_tokens_test.cpp
        levels/bed_cpu_profiles_test.cpp levels/bed_first_placement_test.cpp levels/bed_level_labels_test.cpp
        query/bed_query_test.cpp
        runtime/bed_scout_config_test.cpp
    LINK scout::aggregator scout::test_kube_bed scout::test_certificates
    LABEL bed TIER ci WHOLE FULL BedFaultsTest BedMissingRightsTest BedOddClusterTest BedStandingByTest)

scout_test(aggregator_moving_bed GRPC
    SOURCES
        bed_cluster_fixture.cpp bed_moving_fixture.cpp
        diagnosis/bed_causes_test.cpp
        evacuation/bed_moving_fences_test.cpp evacuation/bed_moving_test.cpp
        policy/bed_tuned_policies_test.cpp
        pressure/bed_pressure_test.cpp
    LINK scout::aggregator scout::test_kube_bed
    LABEL bed TIER ci WHOLE)
