# SPDX-License-Identifier: Apache-2.0
scout_library(aggregator
    SOURCES auth/access_reviews.cpp auth/agent_certificates.cpp agents/agent_streams.cpp agents/agent_streams_reports.cpp
        agents/agents_port.cpp aggregator.cpp auth/authority_objects.cpp diagnosis/cause_history.cpp query/cause_stories.cpp
        query/cluster_answers.cpp cluster_facts.cpp runtime/cluster_objects.cpp cluster_parts.cpp query/cluster_questions.cpp
        cluster_side.cpp auth/cluster_token_owners.cpp config.cpp levels/cpu_profiles.cpp preflight/crossings.cpp registry/document_nodes.cpp
        evacuation/evacuation_desk.cpp evacuation/evacuation_desk_orders.cpp evacuation/evacuation_desk_policies.cpp evacuation/evacuation_messages.cpp
        evacuation/evacuation_orders.cpp evacuation/evacuation_view.cpp evacuation/evacuation_view_policies.cpp query/event_stream.cpp
        registry/fleet_matrix.cpp query/fleet_service.cpp auth/front_proxy.cpp evacuation/grace_admission.cpp query/guest_wishes.cpp
        evacuation/hook_keeper.cpp evacuation/hook_keeper_releases.cpp diagnosis/launcher_ends.cpp pressure/launcher_standings.cpp runtime/leader_call.cpp
        levels/level_labels.cpp runtime/live_settings.cpp runtime/loop_share.cpp registry/messages.cpp metrics.cpp diagnosis/migration_causes.cpp
        query/move_answers.cpp migrate/move_landings.cpp diagnosis/move_notes.cpp registry/node.cpp agents/peer.cpp query/placement.cpp
        levels/placement_admission.cpp runtime/pod_admission.cpp policy/policy_admission.cpp policy/policy_drift.cpp preflight/preflight_checker.cpp
        preflight/preflight_client.cpp preflight/preflight_objects.cpp preflight/preflight_service.cpp preflight/preflight_side.cpp
        pressure/pressure_events.cpp pressure/pressure_relief.cpp agents/profile_requests.cpp evacuation/protection_count.cpp query/queries.cpp
        query/query_api.cpp query/query_failures.cpp query/query_paths.cpp registry/registry.cpp pressure/relief_view.cpp auth/remembered_reviews.cpp
        agents/reports_service.cpp auth/serving_authority.cpp auth/serving_certificates.cpp auth/shared_reviews.cpp
        registry/snapshot_file.cpp agents/snapshot_keeper.cpp registry/snapshot_messages.cpp migrate/target_admission.cpp policy/tuned_policies.cpp
        diagnosis/watched_cause.cpp
    PUBLIC scout::base scout::migration scout::documents scout::cluster scout::kube scout::wire
        scout::daemon_grpc scout::fleet scout::preflight scout::wire_fleet
    PRIVATE Boost::json simdjson::simdjson)
scout_program(virt-scout-aggregator SOURCES main.cpp LINK scout::aggregator)
