# SPDX-License-Identifier: Apache-2.0
scout_library(cli
    SOURCES
        app.cpp command_line.cpp complete_names.cpp completion.cpp terminal.cpp version_command.cpp

        backend/api_server.cpp backend/cluster_access.cpp backend/cluster_fleet.cpp backend/labelled_objects.cpp
        backend/offline.cpp backend/offline_matrix.cpp backend/subject.cpp backend/watch_vmis.cpp

        cpu/baseline_command.cpp cpu/commands_documents.cpp cpu/commands_fleet.cpp cpu/compare_command.cpp
        cpu/guests_command.cpp cpu/labels_command.cpp cpu/matrix_command.cpp cpu/node_command.cpp cpu/nodes_command.cpp
        cpu/pair_stream.cpp cpu/profile_command.cpp cpu/render_cluster.cpp cpu/render_json_fleet.cpp
        cpu/render_table_fleet.cpp cpu/render_table_matrix.cpp cpu/upgrade_impact_command.cpp

        diagnosis/commands_debug.cpp diagnosis/commands_records.cpp diagnosis/debug_command.cpp
        diagnosis/render_records.cpp diagnosis/render_why.cpp diagnosis/stuck_command.cpp diagnosis/why_command.cpp
        diagnosis/why_details.cpp

        evacuation/pressure_command.cpp evacuation/protection_command.cpp evacuation/render_coming.cpp
        evacuation/render_pressure.cpp

        migrate/commands_migrate.cpp migrate/follow_move.cpp migrate/make_move.cpp migrate/migrate_command.cpp
        migrate/move_numbers.cpp migrate/render_migrate.cpp

        output/answers.cpp output/json_parts.cpp output/json_text.cpp output/matrix_rows.cpp output/object_stream.cpp
        output/progress.cpp output/render_gaps.cpp output/render_json.cpp output/render_table.cpp output/settings.cpp
        output/style.cpp output/table_parts.cpp output/text.cpp output/text_sink.cpp output/write_levels.cpp
        output/yaml_text.cpp

        placement/commands_drain.cpp placement/commands_where.cpp placement/drain_plan_command.cpp
        placement/render_drain.cpp placement/render_reach.cpp placement/where_command.cpp placement/why_not_command.cpp

        policy/commands_policy.cpp policy/commands_tune.cpp policy/policy_command.cpp policy/render_policy.cpp
        policy/render_tune.cpp

        preflight/commands_preflight.cpp preflight/commands_trust.cpp preflight/preflight_command.cpp
        preflight/probe_command.cpp preflight/render_preflight.cpp preflight/trust_command.cpp

        session/commands.cpp session/selection.cpp session/session.cpp session/session_names.cpp
        session/session_objects.cpp session/session_output.cpp
    PUBLIC scout::base scout::migration scout::documents scout::fleet Boost::json
    PRIVATE scout::preflight pugixml::pugixml CLI11::CLI11 yaml-cpp Threads::Threads)
scout_library(cli_fleet GRPC
    SOURCES
        backend/api_client.cpp backend/fleet_client.cpp
    PUBLIC scout::cli scout::proto
    PRIVATE scout::wire scout::wire_fleet)

# Two programs of one command line: loading gRPC takes longer than comparing two documents, so
# scoutctl does without and becomes scoutctl-fleet when an aggregator is asked.
scout_program(scoutctl SOURCES main.cpp LINK scout::cli)
target_link_options(scoutctl PRIVATE LINKER:--as-needed)
scout_program(scoutctl-fleet SOURCES fleet_main.cpp LINK scout::cli_fleet)
add_dependencies(scoutctl scoutctl-fleet)
