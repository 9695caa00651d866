// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/preflight_checker.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "daemon/server/mutual_port.h"
#include "kube/client/query.h"
#include "migration/core/label_syntax.h"
#include "preflight/live.h"
#include "preflight/model/connection_url.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;
using preflight::Answer;
using preflight::Api;
using preflight::HostPort;
using preflight::Peer;

/// Of a check's time, so that the sync ports are still tried when the peer hangs.
constexpr auto peer_limit = 25s;
/// They are told of each VM.
constexpr std::size_t most_shared_bytes = std::size_t{16} << 10U;

/// Where a check goes.
struct Route {
    std::string sync_port;
    HostPort aggregator;
    std::string authorities;
    preflight::Limits limits;
};

Result<Route> route_to(Api& api, const std::string& connection_url) {
    if (connection_url.empty()) {
        return fail(Errc::invalid,
                    "no migration specifies the VM's destination: set --to or connectionURL");
    }
    const auto url = preflight::parse_connection_url(connection_url);
    const auto settings = url ? preflight::read_settings(api) : fail(url.error());
    if (!settings) {
        return fail(settings.error());
    }
    // A network may be our own too, and is not there to be explored.
    const auto matches = [&url](const std::string& host) {
        return preflight::hosts_overlap(host, url->text()) &&
               (!preflight::is_network(host) || url->port == preflight::usual_sync_port);
    };
    for (const auto& peer : settings->peers) {
        // Without authorities gRPC would believe the machine's.
        if (std::ranges::any_of(peer.hosts, matches) && validity_of(peer.ca_bundle)) {
            const auto address = peer.address.empty()
                                     ? HostPort{url->host, preflight::peer_port}
                                     : preflight::parse_connection_url(peer.address);
            return address
                       ? Result<Route>{{url->text(), *address, peer.ca_bundle, settings->preflight}}
                       : fail(address.error());
        }
    }
    return fail(Errc::refused, fmt::format("virt-scout only connects to imported peers, and no "
                                           "peer has the host {}: see 'scoutctl trust list'",
                                           url->host));
}

/// At the first of its addresses that answers.
Result<Answer> ask_target(Api& api, const Route& route, const CertifiedKey& own,
                          const preflight::Offer& offer, bool bulk) {
    const auto budget = api.budget().part(peer_limit);
    const auto addresses = api.resolve(route.aggregator.host, route.aggregator.port);
    if (!addresses) {
        return fail(addresses.error());
    }
    Result<Answer> answer = fail(Errc::unavailable, "this aggregator has no CA yet");
    for (const auto& address : own.chain.empty() ? std::vector<probe::Endpoint>{} : *addresses) {
        const auto may = probe::may_dial(address.address(), route.limits.allow_local_addresses);
        answer = may ? ask_peer({address, daemon::aggregator_name, route.authorities, own}, offer,
                                bulk, budget)
                     : fail(may.error());
        if (answer &&
            preflight::to_json(Answer{.shared = answer->shared}).size() > most_shared_bytes) {
            return fail(Errc::invalid, "the target cluster's own findings are too large");
        }
        if (answer || (may && answer.error().code != Errc::unavailable)) {
            return answer;
        }
    }
    answer.error().message +=
        "; check that it is reachable and that each cluster has imported the other";
    return answer;
}

template <class T>
void keep(Result<T> result, std::optional<T>& value, std::string& why_not) {
    if (result) {
        value = *std::move(result);
    } else {
        why_not = std::move(result.error().message);
    }
}

void withhold(const Peer& peer, bool throughput_asked, Answer& answer) {
    if (answer.ticket && throughput_asked && !peer.throughput) {
        answer.ticket->withheld = "the target does not allow this cluster to measure throughput";
    }
    if (peer.node_names) {
        return;
    }
    for (auto& vm : answer.vms) {
        vm.node.clear();
    }
    if (!answer.ticket) {
        spdlog::warn("failed to admit a peer's probe reason={}", log_value(answer.no_ticket));
        answer.no_ticket =
            "no agent in the target cluster accepted the probe; see the target aggregator's log "
            "for the reason";
    }
}

/// Where the first VM would go; any of KubeVirt's if none can, for all faults are told at once.
std::string node_to_probe(const Answer& answer, const preflight::Snapshot& target) {
    for (const auto& vm : answer.vms) {
        if (!vm.node.empty()) {
            return vm.node;
        }
    }
    for (const auto& node : target.dump.objects.nodes) {
        if (node.labels.find("kubevirt.io/schedulable") == "true") {
            return node.meta.name;
        }
    }
    return {};
}

}  // namespace

void PreflightChecker::use(CertifiedKey own, std::string authorities) {
    const std::lock_guard guard(lock_);
    ours_ = {.authorities = std::move(authorities), .own = std::move(own)};
}

Callee PreflightChecker::ours() const {
    const std::lock_guard guard(lock_);
    return ours_;
}

Result<Peer> PreflightChecker::caller(const preflight::Settings& settings,
                                      const std::string& certificate, SteadyTime now) const {
    const auto peer = std::ranges::find_if(settings.peers, [&certificate](const Peer& each) {
        return check_signature(certificate, each.ca_bundle).has_value();
    });
    if (peer == settings.peers.end()) {
        return fail(Errc::refused, "the target has not imported this cluster");
    }
    const std::lock_guard guard(lock_);
    auto& rate =
        rates_.try_emplace(peer->name, kube::RateLimitConfig{.per_second = 1}, now).first->second;
    return rate.reserve(kube::Urgency::normal, now, 0s)
               ? Result<Peer>{*peer}
               : fail(Errc::refused,
                      "too many requests from this cluster: check several VMs in one request");
}

Result<Callee> PreflightChecker::agent_on(Api& api, const std::string& node) const {
    if (!migration::is_dns_subdomain(node)) {
        return fail(Errc::not_found, "expected the name of a node, found " + log_value(node));
    }
    const auto pods = api.get(kube::collection_path(kube::resources::pods(), space_) +
                              kube::Query{}
                                  .add("labelSelector", "app.kubernetes.io/name=virt-scout-agent")
                                  .add("fieldSelector", "spec.nodeName=" + node)
                                  .text());
    auto agent = ours();
    if (!pods || agent.authorities.empty()) {
        return pods ? fail(Errc::unavailable, "this aggregator has no CA yet") : fail(pods.error());
    }
    for (const auto pod : pods->root()["items"].items()) {
        const auto port = pod["spec.containers"]
                              .find("name", "agent")["ports"]
                              .find("name", "probes")["containerPort"]
                              .amount();
        if (const auto address = probe::parse_address(pod["status.podIP"].text());
            address && port > 0 && !pod.is_deleted()) {
            agent.address = {*address, static_cast<std::uint16_t>(port)};
            agent.name = node;
            return agent;
        }
    }
    return fail(Errc::not_found,
                fmt::format("node {} has no agent with a probe port", log_value(node)));
}

Result<probe::Ticket> PreflightChecker::admit(Api& api, const std::string& node, bool throughput,
                                              const std::string& asker) const {
    const auto agent = agent_on(api, node);
    return agent ? ask_to_admit(*agent, throughput, asker, api.budget().part(5s))
                 : fail(agent.error());
}

Result<probe::Path> PreflightChecker::measure(Api& api, const preflight::Departure& vm,
                                              const Answer& answer,
                                              const preflight::Limits& limits) const {
    if (!answer.ticket) {
        return fail(Errc::unavailable, answer.no_ticket);
    }
    const auto address = probe::parse_address(answer.ticket->address);
    const auto may =
        address ? probe::may_dial(*address, limits.allow_local_addresses) : fail(address.error());
    const auto agent = may ? agent_on(api, vm.vmi->node.str()) : fail(may.error());
    // Measuring a guest would hold up a migration of it that is about to begin.
    const auto guest = vm.send ? "" : vm.pod["metadata.uid"].text();
    return agent ? ask_to_measure(*agent, *answer.ticket, guest,
                                  "pre-flight of " + vm.object.space() + "/" + vm.object.name(),
                                  api.budget())
                 : fail(agent.error());
}

Result<preflight::Report> PreflightChecker::check(const preflight::Wish& wish,
                                                  const Budget& budget) const {
    Api api(access_, budget);
    const auto source = preflight::read_source(api, wish);
    const auto vms = source ? preflight::choose(*source, wish) : fail(source.error());
    const auto route = vms ? route_to(api, preflight::url_of(wish, *vms)) : fail(vms.error());
    if (!route) {
        return fail(route.error());
    }
    auto offer = preflight::make_offer(*source, *vms, wish);
    offer.same_space_only = offer.same_space_only && !route->limits.allow_other_namespaces;
    preflight::Evidence evidence{
        .url = preflight::url_of(wish, *vms),
        .answer = ask_target(api, *route, ours().own, offer, vms->size() > 1),
        .limits = route->limits};
    auto& seen = evidence.observed;
    std::vector names{route->sync_port};
    if (auto& answer = evidence.answer) {
        names.insert(names.end(), answer->sync_addresses.begin(), answer->sync_addresses.end());
        seen.from_target = std::move(answer->dialled);
        if (auto& ticket = answer->ticket; ticket && !wish.throughput) {
            ticket->run_bytes = 0;
        }
        keep(measure(api, vms->front(), *answer, route->limits), seen.path, seen.no_path);
    }
    seen.from_source = preflight::dial_sync_ports(api, names, route->limits);
    evidence.gone = preflight::gone_since(api, wish, *vms);
    evidence.now = budget.clock().wall();
    return preflight::make_report(*source, *vms, evidence);
}

Result<Answer> PreflightChecker::answer(preflight::Offer offer, const std::string& certificate,
                                        const std::function<void(const char*)>& progress,
                                        const Budget& budget) const {
    Api api(access_, budget);
    const auto settings = preflight::read_settings(api);
    if (!settings) {
        return fail(Errc::unavailable, "the target cannot read its settings");
    }
    const auto peer = caller(*settings, certificate, budget.clock().steady());
    if (!peer) {
        return fail(peer.error());
    }
    progress("reading the cluster");
    const auto offered = preflight::open_offer(std::move(offer.objects));
    const auto target =
        offered ? preflight::read_target(api, *offered, offer, *peer, settings->preflight)
                : fail(offered.error());
    spdlog::info("pre-flight requested peer={} refused={}", log_value(peer->name), !target);
    if (!target) {
        return fail(target.error());
    }
    progress("judging");
    auto answer = preflight::judge_target(*offered, target->snapshot, target->inquiry,
                                          {offer.target_space, map_ ? &*map_ : nullptr,
                                           peer->node_names, [&budget] { return budget.over(); }});
    progress("checking the reverse connection");
    answer.dialled = preflight::dial_back(
        api, offered->kubevirt()["status.synchronizationAddresses"].texts(), settings->preflight);
    keep(admit(api, node_to_probe(answer, target->snapshot), offer.throughput && peer->throughput,
               "peer " + peer->name),
         answer.ticket, answer.no_ticket);
    withhold(*peer, offer.throughput, answer);
    return answer;
}

Result<preflight::Observed> PreflightChecker::probe(const std::string& from, const std::string& to,
                                                    bool throughput, const Budget& budget) const {
    Api api(access_, budget);
    const auto agent = agent_on(api, from);
    const auto ticket = agent ? admit(api, to, throughput, "node " + from) : fail(agent.error());
    auto path = ticket ? ask_to_measure(*agent, *ticket, {}, "scoutctl probe", budget)
                       : fail(ticket.error());
    return path.map(
        [](const probe::Path& measured) { return preflight::Observed{.path = measured}; });
}

}  // namespace scout::aggregator
