# SPDX-License-Identifier: Apache-2.0
scout_library(aggregator GRPC
    SOURCES
        aggregator.cpp cluster_facts.cpp cluster_parts.cpp cluster_side.cpp config.cpp metrics.cpp cluster_core.cpp
        agents/agent_streams.cpp agents/agent_streams_reports.cpp agents/agents_port.cpp agents/peer.cpp
        agents/profile_requests.cpp agents/reports_service.cpp agents/snapshot_keeper.cpp
        agents/agent_streams_dirty_rates.cpp
        auth/access_reviews.cpp auth/agent_certificates.cpp auth/authority_objects.cpp auth/cluster_token_owners.cpp
        auth/front_proxy.cpp auth/remembered_reviews.cpp auth/serving_authority.cpp auth/serving_certificates.cpp
        auth/shared_reviews.cpp
        diagnosis/cause_history.cpp diagnosis/launcher_ends.cpp diagnosis/migration_causes.cpp diagnosis/move_notes.cpp
        diagnosis/watched_cause.cpp diagnosis/domain_event_recorder.cpp
        evacuation/abandoned_migrations.cpp evacuation/observed_stop.cpp evacuation/stop_hook_admission.cpp
        evacuation/inherited_deadlines.cpp evacuation/evacuation_desk.cpp evacuation/evacuation_desk_orders.cpp
        evacuation/evacuation_desk_policies.cpp evacuation/evacuation_messages.cpp evacuation/evacuation_orders.cpp
        evacuation/evacuation_view.cpp evacuation/evacuation_view_policies.cpp evacuation/grace_admission.cpp
        evacuation/hook_keeper.cpp evacuation/hook_keeper_releases.cpp evacuation/protection_count.cpp
        evacuation/source_pod_admission.cpp evacuation/vmi_failure_admission.cpp
        levels/cpu_profiles.cpp levels/level_labels.cpp levels/placement_admission.cpp
        migrate/move_landings.cpp migrate/target_admission.cpp
        policy/policy_admission.cpp policy/policy_drift.cpp policy/tuned_policies.cpp
        preflight/crossings.cpp preflight/peer_trust.cpp preflight/preflight_checker.cpp preflight/preflight_client.cpp
        preflight/preflight_objects.cpp preflight/preflight_service.cpp preflight/preflight_side.cpp
        pressure/launcher_standings.cpp pressure/pressure_events.cpp pressure/pressure_relief.cpp
        pressure/relief_view.cpp
        query/cause_stories.cpp query/cluster_questions.cpp query/cpu_queries.cpp query/diagnosis_queries.cpp
        query/evacuation_queries.cpp query/event_stream.cpp query/fleet_service.cpp query/guest_wishes.cpp
        query/move_answers.cpp query/placement.cpp query/placement_queries.cpp query/preflight_queries.cpp
        query/queries.cpp query/query.cpp query/query_api.cpp query/query_failures.cpp query/query_inputs.cpp
        query/query_paths.cpp query/dirty_rate_queries.cpp
        registry/document_nodes.cpp registry/fleet_matrix.cpp registry/messages.cpp registry/node.cpp
        registry/registry.cpp registry/snapshot_file.cpp registry/snapshot_messages.cpp
        runtime/cluster_objects.cpp runtime/leader_call.cpp runtime/live_settings.cpp runtime/loop_share.cpp
        runtime/pod_admission.cpp
    PUBLIC scout::base scout::migration scout::documents scout::cluster scout::kube scout::wire
        scout::check scout::daemon_grpc scout::fleet scout::preflight scout::wire_fleet
    PRIVATE Boost::json simdjson::simdjson)
scout_program(virt-scout-aggregator GRPC SOURCES main.cpp LINK scout::aggregator)
