# SPDX-License-Identifier: Apache-2.0
scout_test(agent
    SOURCES agent_test.cpp config_test.cpp evacuation_messages_test.cpp evacuation_time_test.cpp
        evacuations_abort_test.cpp evacuations_test.cpp evacuations_twins_test.cpp hook_test.cpp
        host_test.cpp kubelet_times_test.cpp launcher_ranks_test.cpp mark_times_test.cpp
        move_watch_test.cpp node_certificate_test.cpp pressure_watch_test.cpp probe_service_test.cpp
        report_messages_test.cpp report_state_test.cpp report_stream_test.cpp reporter_test.cpp shutdown_watch_test.cpp
        fake_login_manager.cpp ../support/fake_hypervisor.cpp
    LINK scout::agent scout::test_certificates PkgConfig::SYSTEMD)
