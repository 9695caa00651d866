# SPDX-License-Identifier: Apache-2.0
scout_test(cli GRPC
    SOURCES
        command_line_test.cpp documented_fields.cpp
        backend/cluster_access_test.cpp backend/fleet_client_test.cpp backend/subject_test.cpp
        cpu/fleet_commands_test.cpp
        exporter/latest_check_test.cpp
        migrate/move_numbers_test.cpp
        output/object_stream_test.cpp output/settings_test.cpp output/style_test.cpp output/text_test.cpp
        output/why_text_test.cpp
        session/selection_test.cpp
    LINK scout::cli_fleet)

# The real program, run as a process.
scout_test(scoutctl
    SOURCES
        bad_input_test.cpp golden_test.cpp help_test.cpp program.cpp
        backend/dump_test.cpp backend/large_dump_test.cpp
        cpu/documents_test.cpp cpu/real_documents_test.cpp
        diagnosis/records_commands_test.cpp
        evacuation/protection_command_test.cpp
        migrate/migrate_command_test.cpp
        policy/policy_command_test.cpp policy/tune_command_test.cpp
    LINK scout::cluster Boost::json)
add_dependencies(scoutctl_test scoutctl)
file(RELATIVE_PATH scoutctl "${CMAKE_SOURCE_DIR}" "${programs}/scoutctl")
target_compile_definitions(scoutctl_test PRIVATE SCOUTCTL_PROGRAM="${scoutctl}")
