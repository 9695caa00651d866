// SPDX-License-Identifier: Apache-2.0
#include "aggregator/cluster_parts.h"

#include <array>
#include <random>
#include <utility>

#include "aggregator/evacuation/observed_stop.h"

namespace scout::aggregator {
namespace {

/// first-placement.yaml, launcher-grace.yaml and named-target.yaml of daemonset/base
constexpr std::array<const char*, 3> webhook_names{"virt-scout-first", "virt-scout-grace",
                                                   "virt-scout-target"};
/// policy-lint.yaml of it
constexpr const char* validating_webhook_name = "virt-scout-policies";
/// daemonset/base/query.yaml
constexpr const char* api_service_name = "v1alpha1.query.virt-scout.io";

kube::ReflectorSettings reflecting(kube::ReflectorSettings settings) {
    settings.seed = random_seed();
    return settings;
}

/// One that hangs, and the next.
constexpr std::size_t lease_calls_at_once = 2;
/// Who wanted a migration can wait: of many that began at once, or had before a restart.
constexpr double causes_per_second = 50;

}  // namespace

std::uint64_t random_seed() {
    std::random_device device;
    return (std::uint64_t{device()} << 32U) | device();
}

ClusterTransports::ClusterTransports(const asio::any_io_executor& loop,
                                     const kube::ClusterAccess& access, const Clock& clock)
    : lease_transport(loop, access, clock, {.requests = lease_calls_at_once}),
      transport(loop, access, clock),
      review_transport(loop, access, clock),
      act_transport(loop, access, clock, {.requests = acts_at_once}) {}

ClusterSide::Parts::Parts(const asio::any_io_executor& loop, ClusterSettings settings,
                          const Clock& clock)
    : ClusterTransports(loop, settings.access, clock),
      ClusterCore(loop,
                  {.lease = lease_transport,
                   .general = transport,
                   .reviews = review_transport,
                   .acts = act_transport},
                  {.ns = settings.space,
                   .identity = settings.identity,
                   .levels = cluster::level_settings(settings.levels),
                   .watches = settings.following,
                   .next_seed = &random_seed},
                  clock),
      access(settings.access),
      space(settings.space),
      identity(settings.identity),
      https_address(settings.https.listen),
      levels(settings.levels),
      following(settings.following),
      pressure(objects.nodes, elector, events),
      profiles(loop,
               {.nodes = objects.nodes,
                .profiles = objects.cpu_profiles,
                .elector = elector,
                .events = events,
                .map = settings.levels.map},
               client, clock),
      labels(loop,
             {.nodes = objects.nodes,
              .kubevirts = objects.kubevirts,
              .objects = objects.cpu_profiles,
              .profiles = profiles,
              .settings = live,
              .elector = elector},
             client, clock,
             {.levels = std::move(settings.levels), .plan = {}, .seed = random_seed()}),
      placement({.levels = labels, .settings = live, .vmis = objects.vmis, .events = events}),
      targets({.nodes = objects.nodes,
               .vmis = objects.vmis,
               .migrations = objects.migrations,
               .events = events},
              review_client, clock),
      policies(objects.policies, live),
      tuned(loop, {.policies = objects.policies, .elector = elector, .events = events}, client,
            clock),
      certificates(
          loop, client, [this] { return elector.may_write_until(); },
          {.space = settings.space,
           .names = std::move(settings.https.names),
           .webhooks = {webhook_names.begin(), webhook_names.end()},
           .validating_webhooks = {validating_webhook_name},
           .api_services = {api_service_name},
           .files = std::move(settings.https.files),
           .seed = random_seed()},
          clock),
      agents(certificates.names(), CertificateRules{}, clock),
      owners(loop, review_client, clock, {.space = settings.space}),
      front_proxy(transport, clock, reflecting(settings.following)),
      rights(loop, review_client, clock) {}

std::unique_ptr<PressureRelief> ClusterSide::Parts::make_relief(const asio::any_io_executor& loop,
                                                                Registry& registry,
                                                                const Clock& clock) {
    return std::make_unique<PressureRelief>(
        loop,
        PressureRelief::Sources{.objects = {.registry = registry,
                                            .kubevirts = objects.kubevirts,
                                            .nodes = objects.nodes,
                                            .vmis = objects.vmis,
                                            .migrations = objects.migrations,
                                            .launchers = objects.launchers,
                                            .told_to_stop =
                                                [this](std::string_view vmi_uid) {
                                                    return mover != nullptr &&
                                                           mover->desk.names(vmi_uid);
                                                }},
                                .registry = registry,
                                .settings = live,
                                .elector = elector,
                                .events = events},
        act_client, clock);
}

ClusterSide::Causes::Causes(const asio::any_io_executor& loop, Parts& parts, const Clock& clock)
    : client(parts.transport, clock, client_config(random_seed(), causes_per_second)),
      ends(loop,
           {.nodes = parts.objects.nodes,
            .vmis = parts.objects.vmis,
            .migrations = parts.objects.migrations,
            .launchers = parts.objects.launchers,
            .elector = parts.elector,
            .events = parts.events,
            .history = parts.history,
            .observed =
                [&parts](const auto& vmi, const auto& launcher) {
                    return describe_observed_stop(parts.objects, vmi, launcher);
                }},
           client, clock),
      moves(loop,
            {.nodes = parts.objects.nodes,
             .vmis = parts.objects.vmis,
             .migrations = parts.objects.migrations,
             .launchers = parts.objects.launchers,
             .elector = parts.elector,
             .events = parts.events,
             .history = parts.history,
             .told_to_stop =
                 [&parts](std::string_view vmi_uid) {
                     return parts.mover != nullptr && parts.mover->desk.names(vmi_uid);
                 },
             .given_up =
                 [&parts](std::string_view vmi_uid) {
                     return parts.mover != nullptr && parts.mover->desk.has_given_up(vmi_uid);
                 }},
            client, clock),
      drift(loop,
            {.vmis = parts.objects.vmis,
             .policies = parts.objects.policies,
             .namespaces = parts.objects.namespaces,
             .elector = parts.elector,
             .events = parts.events},
            clock),
      landings(loop,
               {.nodes = parts.objects.nodes,
                .vmis = parts.objects.vmis,
                .migrations = parts.objects.migrations,
                .elector = parts.elector,
                .events = parts.events},
               client, clock),
      domain_client(parts.transport, clock, client_config(random_seed(), causes_per_second)),
      domain_port(domain_client, {.instance = parts.identity}),
      domain_events(loop,
                    {.vmis = parts.objects.vmis,
                     .migrations = parts.objects.migrations,
                     .launchers = parts.objects.launchers,
                     .events = domain_port},
                    domain_client, clock) {}

}  // namespace scout::aggregator
