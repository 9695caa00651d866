# SPDX-License-Identifier: Apache-2.0
file(GLOB_RECURSE commands CONFIGURE_DEPENDS *_command.cpp)

# Embeds the page's sources. Editing one of them runs CMake again.
foreach(kind html css)
    file(READ check/page/page.${kind} page_${kind})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS check/page/page.${kind})
endforeach()
# The page has one script, so the modules are joined without their imports. Each follows those that it imports.
foreach(module dom state table findings timeline drain pressure migrations vms nodes classes page)
    file(READ check/page/${module}.js source)
    string(REGEX REPLACE "\nimport [^;]*;" "" source "${source}")
    string(APPEND page_js "${source}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS check/page/${module}.js)
endforeach()
configure_file(check/page/sources.h.in "${CMAKE_BINARY_DIR}/cli/page_sources.h" @ONLY)

scout_library(cli CLI
    SOURCES
        app.cpp command_line.cpp complete_names.cpp completion.cpp help_format.cpp terminal.cpp
        backend/api_server.cpp backend/cluster_access.cpp backend/cluster_fleet.cpp backend/labelled_objects.cpp
        backend/offline.cpp backend/offline_matrix.cpp backend/subject.cpp backend/watch_vmis.cpp
        check/check_input.cpp check/check_output.cpp check/upgrade_output.cpp check/page.cpp check/page_data.cpp
        check/page_events.cpp check/page_server.cpp check/page_classes.cpp check/page_feed.cpp check/page_vms.cpp
        check/accept_flags.cpp check/change_output.cpp
        cpu/guest_output.cpp cpu/host_documents.cpp cpu/matrix_rows.cpp cpu/matrix_table.cpp cpu/node_output.cpp
        cpu/default_model.cpp cpu/pair_output.cpp cpu/pair_stream.cpp cpu/profile_output.cpp
        describe/description_json.cpp describe/description_text.cpp describe/history.cpp describe/overview.cpp
        describe/vm_list.cpp
        diagnosis/log_evidence.cpp diagnosis/name_candidates.cpp diagnosis/report_parts.cpp diagnosis/why_details.cpp
        diagnosis/why_headline.cpp diagnosis/why_history.cpp diagnosis/why_json.cpp diagnosis/why_text.cpp
        drain/drain_run.cpp drain/drain_output.cpp drain/live_cluster.cpp drain/plan_output.cpp drain/processes.cpp
        drain/drain_choices.cpp drain/progress_meter.cpp drain/rights.cpp
        evacuation/installation.cpp evacuation/pressure_report.cpp evacuation/protection_report.cpp
        evacuation/protection_causes.cpp evacuation/source_webhook.cpp
        check/check_metrics.cpp exporter/latest_check.cpp exporter/metrics_server.cpp
        listing/listing.cpp
        migrate/cancel_move.cpp migrate/follow_move.cpp migrate/forecast_output.cpp migrate/make_move.cpp
        migrate/move_numbers.cpp migrate/move_output.cpp migrate/disk_output.cpp migrate/disk_run.cpp
        migrate/move_disks.cpp
        migrations/activity_display.cpp migrations/activity_output.cpp migrations/activity_watch.cpp
        migrations/dump_activity.cpp migrations/transfer_jobs.cpp
        output/plugin_wording.cpp output/advice_parts.cpp output/answers.cpp output/cause_entries.cpp
        output/json_parts.cpp output/json_text.cpp output/object_stream.cpp output/progress.cpp output/prose.cpp
        output/render_gaps.cpp output/render_json.cpp output/settings.cpp output/style.cpp output/table_parts.cpp
        output/text.cpp output/text_sink.cpp output/write_levels.cpp output/yaml_text.cpp
        placement/drain_rehearsal.cpp placement/drain_tables.cpp placement/rehearsal_flags.cpp
        placement/placement_output.cpp placement/placement_query.cpp placement/where_all.cpp placement/where_table.cpp
        placement/dirty_rates.cpp placement/forecast_text.cpp placement/time_limit_text.cpp
        policy/number_text.cpp policy/policy_lint.cpp policy/policy_tune.cpp policy/tune_output.cpp
        preflight/check_query.cpp preflight/preflight_report.cpp
        session/plugin_output.cpp session/commands.cpp session/selection.cpp session/session.cpp
        session/session_names.cpp session/session_objects.cpp session/session_output.cpp session/session_scope.cpp
        setup/doctor_input.cpp setup/leftovers.cpp
        ${commands}
    PUBLIC scout::base scout::migration scout::documents scout::fleet scout::check scout::rehearsal Boost::json
        prometheus-cpp::core
    PRIVATE scout::collect scout::daemon scout::drain scout::doctor scout::preflight pugixml::pugixml CLI11::CLI11
        Threads::Threads)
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
