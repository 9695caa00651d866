# SPDX-License-Identifier: Apache-2.0
scout_library(aggregator
    SOURCES access_reviews.cpp agent_certificates.cpp agent_streams.cpp agent_streams_reports.cpp
        agents_port.cpp aggregator.cpp authority_objects.cpp cause_history.cpp cause_stories.cpp
        cluster_answers.cpp cluster_facts.cpp cluster_objects.cpp cluster_parts.cpp cluster_questions.cpp
        cluster_side.cpp cluster_token_owners.cpp config.cpp cpu_profiles.cpp crossings.cpp document_nodes.cpp
        evacuation_desk.cpp evacuation_desk_orders.cpp evacuation_desk_policies.cpp evacuation_messages.cpp
        evacuation_orders.cpp evacuation_view.cpp evacuation_view_policies.cpp event_stream.cpp
        fleet_matrix.cpp fleet_service.cpp front_proxy.cpp grace_admission.cpp guest_wishes.cpp
        hook_keeper.cpp hook_keeper_releases.cpp launcher_ends.cpp launcher_standings.cpp leader_call.cpp
        level_labels.cpp live_settings.cpp loop_share.cpp messages.cpp metrics.cpp migration_causes.cpp
        move_answers.cpp move_landings.cpp move_notes.cpp node.cpp peer.cpp placement.cpp
        placement_admission.cpp pod_admission.cpp policy_admission.cpp policy_drift.cpp preflight_checker.cpp
        preflight_client.cpp preflight_objects.cpp preflight_service.cpp preflight_side.cpp
        pressure_events.cpp pressure_relief.cpp profile_requests.cpp protection_count.cpp queries.cpp
        query_api.cpp query_failures.cpp query_paths.cpp registry.cpp relief_view.cpp remembered_reviews.cpp
        reports_service.cpp serving_authority.cpp serving_certificates.cpp shared_reviews.cpp
        snapshot_file.cpp snapshot_keeper.cpp snapshot_messages.cpp target_admission.cpp tuned_policies.cpp
        watched_cause.cpp
    PUBLIC scout::base scout::migration scout::documents scout::cluster scout::kube scout::wire
        scout::daemon_grpc scout::fleet scout::preflight scout::wire_fleet
    PRIVATE Boost::json simdjson::simdjson)
scout_program(virt-scout-aggregator SOURCES main.cpp LINK scout::aggregator)
