// SPDX-License-Identifier: Apache-2.0
#include "aggregator/cluster_core.h"

#include <algorithm>

namespace scout::aggregator {
namespace {

constexpr const char* lease_name = "virt-scout-aggregator";
/// Labels have a rate of their own; this one is for what goes wrong.
constexpr double calls_per_second = 200;
/// After a restart all agents come at once: of 10,000 the last one waits ten seconds.
constexpr double reviews_per_second = 1000;
/// A node has 50 VMs, or 200, that are all told to stop at once, and each needs ten calls or so.
constexpr double acts_per_second = 200;

}  // namespace

kube::ClientConfig client_config(std::uint64_t seed, double per_second, double urgent_per_second) {
    kube::ClientConfig config;
    config.rate.per_second = per_second;
    config.rate.burst = per_second;
    config.rate.urgent_per_second = std::max(config.rate.urgent_per_second, urgent_per_second);
    config.rate.urgent_burst = std::max(config.rate.urgent_burst, 2 * urgent_per_second);
    config.seed = seed;
    return config;
}

ClusterCore::ClusterCore(const asio::any_io_executor& loop, Transports transports,
                         const Options& options, const Clock& clock)
    : lease_client(transports.lease, clock, client_config(options.next_seed(), calls_per_second)),
      client(transports.general, clock, client_config(options.next_seed(), calls_per_second)),
      review_client(transports.reviews, clock,
                    client_config(options.next_seed(), reviews_per_second)),
      act_client(transports.acts, clock,
                 client_config(options.next_seed(), calls_per_second, acts_per_second)),
      objects(transports.general, clock,
              [&options] {
                  auto settings = options.watches;
                  settings.seed = options.next_seed();
                  return settings;
              }),
      lease(lease_client, {.space = options.ns, .name = lease_name}),
      elector(lease, clock, {.identity = options.identity}, options.next_seed()),
      live(loop, {.configs = objects.configs, .kubevirts = objects.kubevirts, .elector = elector},
           client, clock, options.levels),
      event_port(client, {.instance = options.identity}),
      events(loop, event_port, clock, options.next_seed()),
      grace(objects.namespaces),
      stop_hooks(objects, live),
      source_pods(objects, live, review_client, clock),
      vmi_failures(objects, live, clock) {}

Mover::Mover(const asio::any_io_executor& loop, ClusterCore& parts, const Clock& clock)
    : desk(loop,
           {.objects = {.kubevirts = parts.objects.kubevirts,
                        .vmis = parts.objects.vmis,
                        .migrations = parts.objects.migrations,
                        .launchers = parts.objects.launchers,
                        .policies = parts.objects.policies,
                        .namespaces = parts.objects.namespaces,
                        .nodes = parts.objects.nodes,
                        .components = parts.objects.components},
            .settings = parts.live,
            .elector = parts.elector,
            .events = parts.events},
           parts.act_client, clock, {.at_once = acts_at_once}),
      hook(loop,
           {.nodes = parts.objects.nodes,
            .vmis = parts.objects.vmis,
            .plugins = parts.objects.plugins,
            .settings = parts.live,
            .desk = desk,
            .elector = parts.elector},
           parts.act_client, clock) {}

}  // namespace scout::aggregator
