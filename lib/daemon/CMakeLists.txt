# SPDX-License-Identifier: Apache-2.0
scout_library(daemon
    SOURCES command_line.cpp server/health.cpp server/http_connection.cpp server/http_server.cpp server/listener.cpp loop_lag.cpp
        open_files.cpp process_metrics.cpp run.cpp server/server_tls.cpp settings.cpp setting_kinds.cpp
        state_folder.cpp stop_signals.cpp systemd.cpp
    PUBLIC scout::base prometheus-cpp::core
    PRIVATE yaml-cpp CLI11::CLI11 PkgConfig::SYSTEMD)
# Apart, so that who serves no gRPC does without.
scout_library(daemon_grpc
    SOURCES server/grpc_server.cpp server/mutual_port.cpp
    PUBLIC scout::daemon scout::wire)
