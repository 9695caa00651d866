# SPDX-License-Identifier: Apache-2.0
scout_test(daemon
    SOURCES
        command_line_test.cpp open_files_test.cpp run_test.cpp settings_test.cpp state_folder_test.cpp
        stop_signals_test.cpp systemd_test.cpp
        server/health_test.cpp server/http_server_test.cpp server/https_server_test.cpp server/listener_test.cpp
    LINK scout::daemon)
