// SPDX-License-Identifier: Apache-2.0
#include "preflight/live.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/crypto/certificate_facts.h"
#include "base/logging.h"
#include "cluster/model/find_vmi.h"
#include "kube/client/query.h"
#include "migration/placement/selector_syntax.h"
#include "preflight/model/connection_url.h"
#include "preflight/rules/arrival.h"
#include "preflight/rules/sync.h"
#include "probe/sync_port.h"

namespace scout::preflight {
namespace {

constexpr std::size_t most_names = 8;
constexpr std::size_t most_addresses = 16;

void read_kubevirt(Api& api, SnapshotReader& reader) {
    reader.so_far().live = true;
    api.read(Kind::kubevirt, {}, reader);
    api.read(Kind::migration, {}, reader);
    api.read(Kind::space, {}, reader);
    if (const auto space = reader.so_far().kubevirt().space(); !space.empty()) {
        api.read(Kind::network_policy, {space}, reader);
        api.read_one(Kind::config_map, {space, kubevirt_ca}, reader);
    }
}

bool may_ask(const Peer& peer, const std::string& space) {
    return kube::is_path_segment(space) &&
           std::ranges::any_of(peer.namespaces,
                               [&space](const auto& each) { return each == "*" || each == space; });
}

/// The namespaces that are looked into, and the VMs that are not judged. A peer that may ask about
/// none learns nothing.
Result<Inquiry> sort_out(const std::vector<Arrival>& vms, const Offer& offer, const Peer& peer) {
    constexpr const char* forbidden =
        "the target does not allow this cluster to query the VM's target namespace: an admin of "
        "the target can allow it with 'scoutctl trust import --allow-namespace'";
    if (std::ranges::none_of(vms, [&peer](const auto& vm) { return may_ask(peer, vm.space); })) {
        return fail(Errc::refused, forbidden);
    }
    Inquiry inquiry;
    for (const auto& vm : vms) {
        const auto name = cluster::full_name(vm.from.vmi->meta);
        if (!may_ask(peer, vm.space)) {
            Say(inquiry.refused[name], category::readiness).fail("not-allowed", forbidden);
        } else if (offer.same_space_only && vm.space != vm.from.object.space()) {
            Say(inquiry.refused[name], category::readiness)
                .warn("not-allowed",
                      "the VM migrates to a different namespace, which a MigrationPreflight "
                      "reports on only if preflight.allowOtherNamespaces is set: an admin can run "
                      "'scoutctl preflight'");
        } else {
            inquiry.namespaces[vm.space];
        }
    }
    return inquiry;
}

/// A network may be that of any namespace: the peer does not choose which is looked into.
void read_references(Api& api, const Arrival& vm, const Offer& offer, const Peer& peer,
                     SnapshotReader& reader) {
    for (const auto& each : references(vm.model["spec"], vm.space)) {
        // Multus lets everybody use those of "default".
        const bool of_others =
            offer.same_space_only && each.space != vm.space && each.space != "default";
        if (each.kind != Kind::network ||
            (!of_others && (vm.has_receiver() || may_ask(peer, each.space)))) {
            api.read_one(each.kind, {each.space, each.name}, reader);
        } else {
            reader.so_far().closed.emplace(each.kind, each.space);
        }
    }
}

Status read_vmis(Api& api, const Wish& wish, SnapshotReader& reader) {
    if (const auto term = migration::parse_selector(wish.selector);
        !wish.selector.empty() && !term) {
        return fail(term.error());
    }
    api.read(Kind::vmi,
             {wish.space, wish.selector,
              wish.names.size() == 1 ? "metadata.name=" + wish.names.front() : ""},
             reader);
    const auto& unread = reader.so_far().unread;
    return unread.empty() ? Status{} : fail(Errc::unavailable, unread.begin()->second);
}

void ask_rights(Api& api, const std::string& of_kubevirt, const std::string& space, Say say) {
    struct Right {
        const char* account;
        const char* verb;
        Kind kind;
    };
    constexpr std::array<Right, 6> rights{
        {{"kubevirt-controller", "create", Kind::pod},
         {"kubevirt-controller", "create", Kind::claim},
         {"kubevirt-controller", "create", Kind::vmi},
         {"kubevirt-handler", "update", Kind::vmi},
         {"kubevirt-synchronization-controller", "patch", Kind::vmi},
         {"kubevirt-synchronization-controller", "patch", Kind::migration}}};
    for (const auto& [account, verb, kind] : rights) {
        const auto may =
            api.may({.user = fmt::format("system:serviceaccount:{}:{}", of_kubevirt, account),
                     .groups = {"system:authenticated", "system:serviceaccounts",
                                "system:serviceaccounts:" + of_kubevirt}},
                    {.verb = verb, .resource = resource_of(kind), .object = {.space = space}});
        if (!may) {
            say.warn("not-tried",
                     "failed to check the permissions of KubeVirt's service accounts: " +
                         may.error().message);
        } else if (!*may) {
            say.fail("rights",
                     fmt::format(
                         "service account {} cannot {} {} in namespace {}: check its ClusterRole",
                         account, verb, resource_of(kind).plural, space));
        }
    }
}

/// With the least of a receiver: what was offered is not whole.
void ask_admission(Api& api, const std::string& space, Say say) {
    constexpr const char* receiver = R"({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine",
        "metadata": {"generateName": "virt-scout-preflight-"},
        "spec": {"runStrategy": "WaitAsReceiver",
                 "template": {"spec": {"domain": {"devices": {}, "memory": {"guest": "1Gi"}}}}}})";
    if (!api.may({},
                 {.verb = "create", .resource = resource_of(Kind::vm), .object = {.space = space}})
             .value_or(false)) {
        say.warn("not-tried",
                 fmt::format("admission was not checked: no RoleBinding in namespace {} grants the "
                             "target's aggregator the ClusterRole virt-scout-preflight-namespace",
                             space));
    } else if (const auto made = api.dry_run(Kind::vm, space, receiver); !made) {
        say.warn("admission",
                 fmt::format("a minimal receiver VM would not be admitted in namespace {}: {}",
                             space, made.error().error.message));
    }
}

std::map<std::string, std::int64_t> ask_pools(const Snapshot& target, const Limits& limits,
                                              const Budget& budget) {
    std::map<std::string, std::int64_t> pools;
    const auto server = kube::parse_server_url(limits.prometheus_url, true);
    if (!server) {
        return pools;
    }
    Api prometheus({.origin = "preflight.prometheusURL", .server = *server},
                   budget.part(std::chrono::seconds{3}));
    for (const auto each : target.all(Kind::storage_class)) {
        constexpr std::string_view mark = "$class";
        auto query = limits.pool_query;
        for (auto at = query.find(mark); at != std::string::npos; at = query.find(mark, at)) {
            query.replace(at, mark.size(), each.name());
        }
        const auto answer =
            prometheus.get("/api/v1/query" + kube::Query{}.add("query", query).text())
                .value_or(Document{});
        if (const auto series = answer.root()["data.result"].items(); series.size() == 1) {
            if (const auto sample = series.front()["value"].items();
                sample.size() == 2 && (sample.back().amount() > 0 || sample.back() == "0")) {
                pools[each.name()] = sample.back().amount();
            }
        }
    }
    return pools;
}

Result<std::vector<probe::Endpoint>> addresses_of(Api& api, const std::string& name) {
    auto found = parse_connection_url(name).and_then(
        [&api](const HostPort& url) { return api.resolve(url.host, url.port); });
    return found.map([](const auto& all) {
        const std::set<probe::Endpoint> sorted(all.begin(), all.end());
        std::vector<probe::Endpoint> first(sorted.begin(), sorted.end());
        first.resize(std::min(first.size(), most_addresses));
        return first;
    });
}

}  // namespace

Result<Settings> read_settings(Api& api) {
    SnapshotReader reader;
    api.read(Kind::config, {}, reader);
    const auto& unread = reader.so_far().unread;
    return unread.empty() ? settings_of(reader.so_far())
                          : fail(Errc::unavailable, unread.begin()->second);
}

Result<Snapshot> read_source(Api& api, const Wish& wish) {
    SnapshotReader reader;
    const auto& known = reader.so_far();
    if (auto read = read_vmis(api, wish, reader); !read) {
        return fail(std::move(read.error()));
    }
    if (wish.names.size() == 1 && known.documents.empty()) {
        return fail(Errc::not_found,
                    fmt::format("VMI {}/{} not found: only a running VM can be migrated",
                                wish.space, wish.names.front()));
    }
    read_kubevirt(api, reader);
    api.read(Kind::migration_policy, {}, reader);
    api.read(Kind::pod,
             {known.kubevirt().space(),
              "kubevirt.io in (virt-controller,virt-handler,virt-synchronization-controller)"},
             reader);
    const auto vmis = known.all(Kind::vmi);
    const bool one = vmis.size() == 1;
    api.read(Kind::node,
             {.fields = one ? "metadata.name=" + vmis.front()["status.nodeName"].text() : ""},
             reader);
    std::set<std::string> spaces;
    for (const auto vmi : vmis) {
        if (spaces.insert(vmi.space()).second) {
            api.read(Kind::pod,
                     {vmi.space(), one ? "kubevirt.io/created-by=" + vmi["metadata.uid"].text()
                                       : kube::launcher_selector},
                     reader);
            api.read(Kind::claim, {vmi.space()}, reader);
        }
        for (const auto& each : references(vmi["spec"], vmi.space())) {
            api.read_one(each.kind, {each.space, each.name}, reader);
        }
    }
    return reader.take();
}

std::set<std::string> gone_since(Api& api, const Wish& wish, const std::vector<Departure>& vms) {
    SnapshotReader reader;
    const auto read = read_vmis(api, wish, reader);
    std::set<std::string> gone;
    for (const auto& vm : vms) {
        const auto now = reader.so_far().find(Kind::vmi, vm.object.space(), vm.object.name());
        if (read && (now["metadata.uid"] != vm.vmi->meta.uid || now.is_deleted())) {
            gone.insert(cluster::full_name(vm.vmi->meta));
        }
    }
    return gone;
}

Result<Target> read_target(Api& api, const Snapshot& offered, const Offer& offer, const Peer& peer,
                           const Limits& limits) {
    SnapshotReader reader;
    const auto& known = reader.so_far();
    read_kubevirt(api, reader);
    auto allowed = sort_out(arrivals(offered, known, offer.target_space), offer, peer);
    if (!allowed) {
        return fail(allowed.error());
    }
    auto& inquiry = *allowed;
    for (const auto kind :
         {Kind::node, Kind::cpu_profile, Kind::storage_class, Kind::storage_profile, Kind::capacity,
          Kind::volume, Kind::csi_node, Kind::attachment, Kind::claim}) {
        api.read(kind, {}, reader);
    }
    api.read(Kind::pod, {.fields = "status.phase!=Succeeded,status.phase!=Failed"}, reader);
    for (auto& [space, findings] : inquiry.namespaces) {
        for (const auto kind :
             {Kind::vm, Kind::vmi, Kind::data_volume, Kind::quota, Kind::limit_range}) {
            api.read(kind, {space}, reader);
        }
        if (known.kubevirt() && known.find(Kind::space, {}, space)) {
            ask_rights(api, known.kubevirt().space(), space, {findings, category::readiness});
            ask_admission(api, space, {findings, category::readiness});
        }
    }
    for (const auto& vm : arrivals(offered, known, offer.target_space)) {
        if (!inquiry.refused.contains(cluster::full_name(vm.from.vmi->meta))) {
            read_references(api, vm, offer, peer, reader);
        }
    }
    inquiry.pools = ask_pools(known, limits, api.budget());
    return Target{reader.take(), std::move(inquiry)};
}

Dialled dial_back(Api& api, std::vector<std::string> addresses, const Limits& limits) {
    std::erase_if(addresses, [](const auto& each) {
        const auto url = parse_connection_url(each);
        return !url || !probe::parse_address(url->host);
    });
    addresses.resize(std::min<std::size_t>(addresses.size(), 4));
    auto out = dial_sync_ports(api, addresses, limits);
    for (auto& port : out.ports) {
        for (auto& dial : port.dials) {
            if (const auto chain = certificate_facts(dial.certificate);
                !chain.empty() && !is_of_sync_controller(chain.front().subject)) {
                dial = {dial.address, probe::Reach::silent,
                        "another service is listening on that port"};
            }
        }
    }
    return out;
}

Dialled dial_sync_ports(Api& api, const std::vector<std::string>& names, const Limits& limits) {
    Dialled out{.has_migration_interface = probe::migration_address().has_value()};
    std::vector<std::pair<std::size_t, std::future<probe::Dial>>> under_way;
    for (const auto& name : names) {
        if (out.ports.size() == most_names ||
            std::ranges::count(out.ports, name, &probe::SyncPort::name) > 0) {
            continue;
        }
        auto& port = out.ports.emplace_back(probe::SyncPort{.name = name});
        const auto addresses = addresses_of(api, name);
        if (!addresses) {
            port.dials.push_back({name,
                                  api.budget().over() || addresses.error().code == Errc::timed_out
                                      ? probe::Reach::untried
                                      : probe::Reach::unresolved,
                                  addresses.error().message});
            continue;
        }
        port.consistent = addresses_of(api, name) == *addresses;
        for (const auto& address : *addresses) {
            if (const auto may = probe::may_dial(address.address(), limits.allow_local_addresses);
                !may) {
                port.dials.push_back(
                    {probe::to_text(address), probe::Reach::untried, may.error().message});
            } else {
                under_way.emplace_back(out.ports.size() - 1,
                                       std::async(&probe::dial_sync_port, address, api.budget()));
            }
        }
    }
    for (auto& [port, dial] : under_way) {
        out.ports[port].dials.push_back(dial.get());
    }
    return out;
}

}  // namespace scout::preflight
