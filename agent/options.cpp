// SPDX-License-Identifier: Apache-2.0
#include "agent/options.h"

#include "migration/core/quantity.h"

namespace scout::agent {
namespace {

std::optional<ProbeOptions> probes_of(const AgentConfig& config) {
    const auto listen = wire::parse_endpoint(config.listen_grpc);
    const auto bytes = migration::Quantity::parse(config.throughput_bytes);
    if (!listen || !bytes) {
        return std::nullopt;
    }
    return ProbeOptions{*listen, config.tls_ca, {bytes->rounded_down(), config.throughput_time}};
}

}  // namespace

AgentOptions options_of(const AgentConfig& config, std::uint64_t seed) {
    const auto bandwidth = migration::Quantity::parse(config.migration_bandwidth);
    return {
        .node_name = config.node_name,
        .listen_http = config.listen_http,
        .listen_https = config.listen_https,
        .prober = {.host_root = config.host_root,
                   .state_dir = config.state_dir,
                   .labeller_dir = config.labeller_dir,
                   .interval = config.probe_interval},
        .guests_from = config.pods_dir.empty() ? "libvirt" : "folder " + config.pods_dir.string(),
        .report = {},
        .hook_socket = config.hook_socket.string(),
        .assumed = {.bandwidth = bandwidth ? bandwidth->rounded_up() : 0},
        .pressure = pressure_of(config),
        .system_bus = system_bus_of(config),
        .probes = probes_of(config),
        .seed = seed,
        .pods_dir = config.pods_dir,
        .events_socket = config.events_socket.string()};
}

}  // namespace scout::agent
