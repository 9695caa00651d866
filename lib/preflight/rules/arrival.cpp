// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/arrival.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/scheduler/node_use.h"

namespace scout::preflight {
namespace {

using migration::scheduling::Resources;

/// What a specification asks for by itself.
Resources stated(Json domain) {
    Resources own{{"cpu", domain["resources.requests.cpu"].amount("cpu")}};
    const auto pages = domain["memory.hugepages.pageSize"];
    own[pages ? "hugepages-" + pages.text() : "memory"] =
        domain["resources.requests.memory"].or_else(domain["memory.guest"]).amount();
    for (const auto* list : {"devices.gpus", "devices.hostDevices"}) {
        for (const auto device : domain[list].items()) {
            ++own[device["deviceName"].text()];
        }
    }
    own.erase("");
    return own;
}

/// Its launcher has KubeVirt's overhead in it, which is not computed here. What the receiver asks
/// for beyond the source comes on top.
Resources requests_of(const Departure& from, Json model, const Snapshot& offered) {
    Resources out;
    for (const auto& pod : offered.dump.objects.scheduling->pods) {
        if (from.launcher != nullptr && pod.meta == from.launcher->meta) {
            out = pod.when_new();
        }
    }
    auto here = stated(from.object["spec.domain"]);
    out.insert(here.begin(), here.end());
    auto more = stated(model["spec.domain"]);
    for (auto& [name, amount] : more) {
        amount = std::max<std::int64_t>(0, amount - here[name]);
    }
    migration::scheduling::add(out, more);
    return out;
}

/// The bridge or the pool of SR-IOV that is asked for is that of the target's network.
void attach_networks(Arrival& vm, const Snapshot& offered, const Snapshot& target) {
    Resources anew;
    for (const auto network : vm.from.object["spec.networks"].items()) {
        const auto name = network["name"].text();
        const auto from = network_of(network, vm.from.object.space());
        const auto to = network_of(vm.model["spec.networks"].find("name", name), vm.space);
        vm.networks.push_back({name, offered.find(from.kind, from.space, from.name),
                               target.find(to.kind, to.space, to.name)});
        if (const auto& pair = vm.networks.back(); pair.target && !pair.source) {
            vm.say(category::special)
                .warn("not-known", "the source's definition of network " + name +
                                       " is unknown: assuming that the launcher pod requests the "
                                       "same device in the target");
        } else if (pair.target) {
            vm.requests.erase(pair.source.annotation(network_resource).text());
            ++anew[pair.target.annotation(network_resource).text()];
        }
    }
    anew.erase("");
    vm.requests.merge(anew);
}

}  // namespace

bool Arrival::has_pod() const {
    return receive && cluster::takes_place(receive["status.phase"].text());
}

bool Arrival::fails() const {
    return from.stays || std::ranges::count(findings, Severity::fail, &Finding::severity) > 0;
}

std::vector<Arrival> arrivals(const Snapshot& offered, const Snapshot& target,
                              const std::string& target_space) {
    std::map<std::string, Json> by_id;
    std::map<std::pair<std::string, std::string>, Json> by_vmi;
    for (const auto move : target.migrations()) {
        if (const auto id = move["spec.receive.migrationID"].text();
            !id.empty() && !move.is_deleted()) {
            by_id[id] = by_vmi[{move.space(), move["spec.vmiName"].text()}] = move;
        }
    }
    std::vector<const kube::Vmi*> vmis;
    std::ranges::transform(offered.dump.objects.vmis, std::back_inserter(vmis),
                           [](const auto& vmi) { return &vmi; });
    std::vector<Arrival> out;
    for (auto& from : departures(offered, vmis)) {
        auto& one = out.emplace_back();
        const auto paired = by_id[from.send["spec.sendTo.migrationID"].text()];
        const auto wished = target_space.empty() ? from.object.space() : target_space;
        one.space = paired ? paired.space() : wished;
        one.name = paired ? paired["spec.vmiName"].text() : from.object.name();
        one.receive = paired.or_else(by_vmi[{one.space, one.name}]);
        one.vm = target.find(Kind::vm, one.space, one.name);
        one.vmi = target.find(Kind::vmi, one.space, one.name);
        one.model = one.vmi.or_else(one.vm["spec.template"]).or_else(from.object);
        one.requests = requests_of(from, one.model, offered);
        one.from = std::move(from);
        attach_networks(one, offered, target);
    }
    return out;
}

}  // namespace scout::preflight
