// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/next_launcher.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "cluster/placement/pending_vmi.h"
#include "cluster/scheduler/launcher_amounts.h"
#include "kube/json/json.h"
#include "kube/json/json_pointer.h"
#include "migration/scheduler/node_use.h"

namespace scout::cluster::guarding {
namespace {

namespace scheduling = migration::scheduling;

Result<NextLauncher> decode_template(const Subject& vm) {
    auto text = boost::json::serialize(kube::pointer::at(vm.next, "/spec/template"));
    kube::TextPool texts;
    kube::JsonReader reader{texts};
    const auto decode = [&reader, &text](auto decoder) {
        return reader.parse(kube::PaddedText::of(text))
            .and_then([decoder](kube::JsonObject object) { return decoder(object); });
    };
    auto vmi = decode(&kube::decode_vmi);
    auto spec = decode(&decode_vmi_wishes);
    if (!vmi || !spec) {
        return fail(Errc::invalid, fmt::format("The VM's template cannot be read ({}).",
                                               (vmi ? spec.error() : vmi.error()).message));
    }
    spec->meta = vmi->meta = vm.vmi == nullptr ? vm.vm->meta : vm.vmi->meta;
    if (vm.launcher != nullptr) {
        vmi->meta.uid = vm.launcher->vmi_uid;
    }
    return NextLauncher{.vmi = std::move(*vmi), .spec = std::move(*spec)};
}

/// Instance types are not read, so their fields come from the VMI.
void inherit_instance_type(const Subject& vm, const VmiWishes& running, NextLauncher& next) {
    auto own = std::exchange(next.spec.guest, running.guest);
    next.spec.guest.networks = std::move(own.networks);
    for (const auto& [name, count] : own.devices) {
        next.spec.guest.devices[name] = count;
    }
    next.vmi.other_demands = vm.vmi->other_demands;
    if (next.vmi.cpu_model.empty()) {
        next.vmi.cpu_model = vm.vmi->cpu_model;
    }
    if (next.vmi.node_selector.empty() &&
        !vm.vm->fields.contains("/spec/template/spec/nodeSelector")) {
        next.vmi.node_selector = vm.vmi->node_selector;
    }
}

/// `present`, changed by the difference between the other two.
scheduling::Resources shifted(scheduling::Resources present, const scheduling::Resources& from,
                              const scheduling::Resources& to) {
    scheduling::add(present, to);
    for (auto& [name, amount] : present) {
        amount -= std::min(amount, scheduling::amount_of(from, name));
    }
    std::erase_if(present, [](const auto& each) { return each.second == 0; });
    return present;
}

/// The running pod also shows what sidecars, networks and admission add to a launcher.
void inherit_from_guest(const ObjectIndex& index, const Subject& vm, const VmiWishes& running,
                        NextLauncher& next) {
    const auto present = launcher_amounts(index, *vm.vmi, vm.launcher);
    const auto from = launcher_amounts(index, *vm.vmi, nullptr);
    const auto to =
        running.guest.has_memory() ? launcher_amounts(index, next.vmi, nullptr, &next.spec) : from;
    auto& pod = next.target.pod;
    pod.requests = next.target.least = shifted(present.least, from.least, to.least);
    next.limits = shifted(present.limits, from.limits, to.limits);
    const auto is_held = [&present](const auto& each) {
        return each.second <= scheduling::amount_of(present.least, each.first);
    };
    const auto is_used = [&running](const auto& claim) {
        return std::ranges::count(running.pod.claims, claim) > 0;
    };
    next.needs_nothing_new = std::ranges::all_of(pod.requests, is_held) &&
                             std::ranges::all_of(next.spec.pod.claims, is_used) &&
                             (pod.not_judged.empty() || pod.not_judged == running.pod.not_judged);
    if (vm.pod == nullptr) {
        return;
    }
    for (const auto& each : vm.pod->pod.tolerations) {
        if (std::ranges::count(running.pod.tolerations, each) == 0) {
            pod.tolerations.push_back(each);
        }
    }
    for (const auto& name : vm.pod->pod.claims) {
        if (name.starts_with("persistent-state-for")) {
            pod.claims.push_back(name);
        }
    }
}

/// Other rules report these claims.
void drop_unusable_claims(const scheduling::Cluster& cluster, std::string_view ns,
                          scheduling::Pod& pod) {
    std::erase_if(pod.claims, [&cluster, ns](const std::string& name) {
        const auto* claim = cluster.find_claim(ns, name);
        return claim == nullptr || claim->deleting || claim->lost;
    });
}

}  // namespace

Result<NextLauncher> next_launcher(const SchedulingView& view, const Subject& vm) {
    auto next = decode_template(vm);
    if (!next) {
        return next;
    }
    const auto* running = vm.vmi == nullptr ? nullptr : view.index().wishes_of(*vm.vmi);
    if (vm.has_instance_type() || !next->spec.guest.has_memory()) {
        const auto wanted = kube::pointer::text(vm.next, "/spec/instancetype/name");
        const auto used = vm.running_instance_type();
        if (running == nullptr || (!wanted.empty() && !used.empty() && wanted != used &&
                                   vm.has_condition("RestartRequired"))) {
            return fail(Errc::invalid,
                        "The VM's size at its next start is not known, because instance types are "
                        "not read.");
        }
        inherit_instance_type(vm, *running, *next);
    }
    if (vm.vmi != nullptr && next->vmi.architecture.empty()) {
        next->vmi.architecture = vm.vmi->architecture;
    }
    drop_unusable_claims(view.cluster(), vm.ns, next->spec.pod);
    next->target = render_restart(view, next->vmi, &next->spec);
    if (running != nullptr && vm.has_guest()) {
        inherit_from_guest(view.index(), vm, *running, *next);
    }
    auto& pod = next->target.pod;
    drop_unusable_claims(view.cluster(), vm.ns, pod);
    pod.is_restart = true;
    pod.tolerations.push_back(
        {.key = "node.kubernetes.io/unschedulable", .op = "Exists", .value = {}, .effect = {}});
    return next;
}

}  // namespace scout::cluster::guarding
