# SPDX-License-Identifier: Apache-2.0
scout_library(cli
    SOURCES add_commands.cpp add_drain_command.cpp add_migrate_command.cpp add_policy_command.cpp
        add_preflight_commands.cpp add_record_commands.cpp answers.cpp api_server.cpp app.cpp
        cluster_access.cpp command_line.cpp commands_debug.cpp commands_documents.cpp commands_drain.cpp
        commands_fleet.cpp commands_migrate.cpp commands_policy.cpp commands_preflight.cpp
        commands_records.cpp commands_trust.cpp commands_tune.cpp commands_where.cpp completion.cpp
        follow_move.cpp json_parts.cpp json_text.cpp make_move.cpp matrix_rows.cpp move_numbers.cpp
        object_stream.cpp offline.cpp offline_matrix.cpp pair_stream.cpp progress.cpp render_cluster.cpp
        render_coming.cpp render_drain.cpp render_json.cpp render_json_fleet.cpp render_migrate.cpp
        render_policy.cpp render_preflight.cpp render_pressure.cpp render_reach.cpp render_records.cpp
        render_table.cpp render_table_fleet.cpp render_table_matrix.cpp render_tune.cpp session.cpp
        settings.cpp style.cpp subject.cpp table_parts.cpp terminal.cpp text.cpp text_sink.cpp
        write_levels.cpp yaml_text.cpp
    PUBLIC scout::base scout::migration scout::documents scout::fleet Boost::json
    PRIVATE scout::preflight pugixml::pugixml CLI11::CLI11 yaml-cpp Threads::Threads)
scout_library(cli_fleet
    SOURCES api_client.cpp fleet_client.cpp
    PUBLIC scout::cli scout::proto
    PRIVATE scout::wire scout::wire_fleet)

# Two programs of one command line: loading gRPC takes longer than comparing two documents, so
# scoutctl does without and becomes scoutctl-fleet when an aggregator is asked.
scout_program(scoutctl SOURCES main.cpp LINK scout::cli)
target_link_options(scoutctl PRIVATE LINKER:--as-needed)
scout_program(scoutctl-fleet SOURCES fleet_main.cpp LINK scout::cli_fleet)
add_dependencies(scoutctl scoutctl-fleet)
