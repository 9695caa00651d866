# SPDX-License-Identifier: Apache-2.0
scout_library(cli
    SOURCES session/add_commands.cpp placement/add_drain_command.cpp migrate/add_migrate_command.cpp policy/add_policy_command.cpp
        preflight/add_preflight_commands.cpp diagnosis/add_record_commands.cpp output/answers.cpp backend/api_server.cpp app.cpp
        backend/cluster_access.cpp command_line.cpp diagnosis/commands_debug.cpp cpu/commands_documents.cpp placement/commands_drain.cpp
        cpu/commands_fleet.cpp migrate/commands_migrate.cpp policy/commands_policy.cpp preflight/commands_preflight.cpp
        diagnosis/commands_records.cpp preflight/commands_trust.cpp policy/commands_tune.cpp placement/commands_where.cpp completion.cpp
        migrate/follow_move.cpp output/json_parts.cpp output/json_text.cpp migrate/make_move.cpp output/matrix_rows.cpp migrate/move_numbers.cpp
        output/object_stream.cpp backend/offline.cpp backend/offline_matrix.cpp cpu/pair_stream.cpp output/progress.cpp cpu/render_cluster.cpp
        evacuation/render_coming.cpp placement/render_drain.cpp output/render_json.cpp cpu/render_json_fleet.cpp migrate/render_migrate.cpp
        policy/render_policy.cpp preflight/render_preflight.cpp evacuation/render_pressure.cpp placement/render_reach.cpp diagnosis/render_records.cpp
        output/render_table.cpp cpu/render_table_fleet.cpp cpu/render_table_matrix.cpp policy/render_tune.cpp session/session.cpp
        output/settings.cpp output/style.cpp backend/subject.cpp output/table_parts.cpp terminal.cpp output/text.cpp output/text_sink.cpp
        output/write_levels.cpp output/yaml_text.cpp
    PUBLIC scout::base scout::migration scout::documents scout::fleet Boost::json
    PRIVATE scout::preflight pugixml::pugixml CLI11::CLI11 yaml-cpp Threads::Threads)
scout_library(cli_fleet
    SOURCES backend/api_client.cpp backend/fleet_client.cpp
    PUBLIC scout::cli scout::proto
    PRIVATE scout::wire scout::wire_fleet)

# Two programs of one command line: loading gRPC takes longer than comparing two documents, so
# scoutctl does without and becomes scoutctl-fleet when an aggregator is asked.
scout_program(scoutctl SOURCES main.cpp LINK scout::cli)
target_link_options(scoutctl PRIVATE LINKER:--as-needed)
scout_program(scoutctl-fleet SOURCES fleet_main.cpp LINK scout::cli_fleet)
add_dependencies(scoutctl scoutctl-fleet)
