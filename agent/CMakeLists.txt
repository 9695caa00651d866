# SPDX-License-Identifier: Apache-2.0
# Only the program links the adapters of the hypervisor port.
scout_library(agent
    SOURCES agent.cpp config.cpp evacuation_messages.cpp evacuation_metrics.cpp evacuation_orders.cpp
        evacuations.cpp evacuations_hook.cpp evacuations_leader.cpp evacuator.cpp followed_launcher.cpp
        hook_payload.cpp hook_server.cpp hook_service.cpp host_history.cpp host_identity.cpp launcher_pods.cpp
        launcher_ranks.cpp login_manager.cpp mark_times.cpp metrics.cpp move_watch.cpp node_certificate.cpp
        node_reading.cpp options.cpp pacer.cpp pressure_metrics.cpp pressure_watch.cpp pressure_watch_tell.cpp
        probe_service.cpp prober.cpp protection.cpp report_messages.cpp report_state.cpp report_stream.cpp
        reporter.cpp shutdown_watch.cpp snapshot.cpp
    PUBLIC scout::base scout::migration scout::documents scout::wire scout::hypervisor
        scout::daemon_grpc scout::launcher scout::pressure scout::probe
    PRIVATE scout::cluster scout::kube PkgConfig::SYSTEMD simdjson::simdjson)
scout_program(virt-scout-agent SOURCES main.cpp LINK scout::agent scout::launcher scout::libvirt_glue)
