# SPDX-License-Identifier: Apache-2.0
scout_library(daemon
    SOURCES
        command_line.cpp loop_lag.cpp open_files.cpp process_metrics.cpp run.cpp setting_kinds.cpp settings.cpp
        state_folder.cpp stop_signals.cpp systemd.cpp
        server/health.cpp server/http_connection.cpp server/http_server.cpp server/listener.cpp server/server_tls.cpp
    PUBLIC scout::base prometheus-cpp::core
    PRIVATE CLI11::CLI11 PkgConfig::SYSTEMD)
# Apart, so that who serves no gRPC does without.
scout_library(daemon_grpc GRPC
    SOURCES
        server/grpc_server.cpp server/mutual_port.cpp
    PUBLIC scout::daemon scout::wire)
