# SPDX-License-Identifier: Apache-2.0
# Only the program links the adapters of the hypervisor port.
scout_library(agent GRPC
    SOURCES
        agent.cpp config.cpp options.cpp
        evacuation/evacuation_metrics.cpp evacuation/evacuation_orders.cpp evacuation/evacuations.cpp
        evacuation/evacuations_hook.cpp evacuation/evacuations_leader.cpp evacuation/evacuations_shutdown.cpp
        evacuation/evacuator.cpp evacuation/power_buttons.cpp evacuation/followed_launcher.cpp evacuation/handover.cpp
        evacuation/hook_payload.cpp evacuation/hook_server.cpp evacuation/hook_service.cpp evacuation/mark_times.cpp
        evacuation/protection.cpp evacuation/stop_hooks.cpp evacuation/state_files.cpp evacuation/stop_hook_fifos.cpp
        evacuation/guest_load.cpp evacuation/launcher_stop.cpp
        events/listener_server.cpp events/socket_offers.cpp
        host/confinement.cpp host/host_history.cpp host/host_identity.cpp host/node_reading.cpp host/prober.cpp
        preflight/probe_service.cpp
        pressure/kubelet_client.cpp pressure/kubelet_settings.cpp pressure/launcher_pods.cpp pressure/launcher_ranks.cpp
        pressure/login_manager.cpp pressure/pressure_metrics.cpp pressure/pressure_watch.cpp
        pressure/pressure_watch_tell.cpp pressure/shutdown_watch.cpp
        report/evacuation_messages.cpp report/move_watch.cpp report/node_certificate.cpp report/report_messages.cpp
        report/dirty_rate_reader.cpp report/report_state.cpp report/report_stream.cpp report/reporter.cpp
        report/domain_event_log.cpp
        state/metrics.cpp state/pacer.cpp state/snapshot.cpp
    PUBLIC scout::base scout::migration scout::documents scout::wire scout::hypervisor
        scout::daemon_grpc scout::launcher scout::pressure scout::probe
    PRIVATE Boost::json scout::cluster scout::kube PkgConfig::SYSTEMD simdjson::simdjson)
scout_program(virt-scout-agent GRPC SOURCES main.cpp LINK scout::agent scout::launcher scout::libvirt_glue)
