# SPDX-License-Identifier: Apache-2.0
scout_test(agent GRPC
    SOURCES
        agent_test.cpp config_test.cpp
        ../support/fake_hypervisor.cpp
        evacuation/evacuation_time_test.cpp evacuation/evacuations_abort_test.cpp evacuation/evacuations_test.cpp
        evacuation/evacuations_twins_test.cpp evacuation/hook_test.cpp evacuation/mark_times_test.cpp
        evacuation/handover_test.cpp evacuation/power_buttons_test.cpp evacuation/stop_hook_test.cpp
        events/listener_server_test.cpp
        host/confinement_test.cpp host/host_test.cpp
        preflight/probe_service_test.cpp
        pressure/captured_node_test.cpp pressure/launcher_memory_test.cpp
        pressure/fake_login_manager.cpp pressure/kubelet_times_test.cpp pressure/launcher_ranks_test.cpp
        pressure/kubelet_settings_test.cpp pressure/pressure_watch_test.cpp pressure/shutdown_watch_test.cpp
        report/evacuation_messages_test.cpp report/move_watch_test.cpp report/node_certificate_test.cpp
        report/report_messages_test.cpp report/report_state_test.cpp report/report_stream_test.cpp
        report/domain_event_log_test.cpp report/reporter_test.cpp
    LINK scout::agent scout::test_certificates PkgConfig::SYSTEMD)
