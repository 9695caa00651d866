# SPDX-License-Identifier: Apache-2.0
# Only the program links the adapters of the hypervisor port.
scout_library(agent
    SOURCES agent.cpp config.cpp report/evacuation_messages.cpp evacuation/evacuation_metrics.cpp evacuation/evacuation_orders.cpp
        evacuation/evacuations.cpp evacuation/evacuations_hook.cpp evacuation/evacuations_leader.cpp evacuation/evacuator.cpp evacuation/followed_launcher.cpp
        evacuation/hook_payload.cpp evacuation/hook_server.cpp evacuation/hook_service.cpp host/host_history.cpp host/host_identity.cpp pressure/launcher_pods.cpp
        pressure/launcher_ranks.cpp pressure/login_manager.cpp evacuation/mark_times.cpp state/metrics.cpp report/move_watch.cpp report/node_certificate.cpp
        host/node_reading.cpp options.cpp state/pacer.cpp pressure/pressure_metrics.cpp pressure/pressure_watch.cpp pressure/pressure_watch_tell.cpp
        preflight/probe_service.cpp host/prober.cpp evacuation/protection.cpp report/report_messages.cpp report/report_state.cpp report/report_stream.cpp
        report/reporter.cpp pressure/shutdown_watch.cpp state/snapshot.cpp
    PUBLIC scout::base scout::migration scout::documents scout::wire scout::hypervisor
        scout::daemon_grpc scout::launcher scout::pressure scout::probe
    PRIVATE scout::cluster scout::kube PkgConfig::SYSTEMD simdjson::simdjson)
scout_program(virt-scout-agent SOURCES main.cpp LINK scout::agent scout::launcher scout::libvirt_glue)
