// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_placement.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/not_migratable.h"
#include "cluster/placement/pending_vmi.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_search.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/labels/frozen_selectors.h"
#include "migration/placement/target_pod.h"

namespace scout::cluster {
namespace {

using migration::Layer;
using migration::Reason;
using migration::ReasonCode;

/// Its model, or what the creation webhook would have filled in (dossier §5.3).
std::string cpu_model_of(const kube::Vmi& vmi, const kube::KubeVirt* kubevirt) {
    if (!vmi.cpu_model.empty()) {
        return vmi.cpu_model.str();
    }
    if (vmi.architecture == "arm64") {
        return "host-passthrough";
    }
    const bool configured = kubevirt != nullptr && !kubevirt->cpu_model.empty();
    return configured ? kubevirt->cpu_model.str() : "host-model";
}

void add_features(const kube::Vmi& vmi, migration::MovingVm& vm) {
    for (const auto& feature : vmi.cpu_features) {
        const auto policy = feature.policy.view();
        auto& list = policy == "optional"  ? vm.optional
                     : policy == "disable" ? vm.disabled
                     : policy == "forbid"  ? vm.forbidden
                                           : vm.required;
        list.push_back(feature.name.str());
    }
    for (auto* list : {&vm.required, &vm.optional, &vm.disabled, &vm.forbidden}) {
        *list = migration::make_feature_set(std::move(*list));
    }
}

/// Why no node has the frozen selectors, if none has.
std::optional<std::string> frozen_note(const Objects& objects, const migration::MovingVm& vm) {
    if (!vm.pod || vm.cpu_model != "host-model") {
        return std::nullopt;
    }
    const auto fits = [&vm](const kube::Node& node) {
        return node.meta.name != vm.node &&
               std::all_of(vm.pod->begin(), vm.pod->end(), [&node](const auto& asked) {
                   return !migration::is_cpu_selector(asked.first) ||
                          node.labels.find(asked.first) == asked.second;
               });
    };
    if (std::any_of(objects.nodes.begin(), objects.nodes.end(), fits)) {
        return std::nullopt;
    }
    const auto labelled = labelled_nodes(objects.nodes, *vm.pod);
    auto found = migration::judge_frozen_selectors(
        {.selectors = *vm.pod, .node = vm.node, .live_features = std::nullopt}, labelled.nodes);
    const bool fine = found.state == migration::FrozenState::not_frozen ||
                      found.state == migration::FrozenState::fits;
    return fine ? std::nullopt : std::optional{std::move(found.text)};
}

std::optional<std::string> underway_note(const Objects& objects, const kube::Vmi& vmi) {
    for (const auto& migration : objects.migrations) {
        if (migration.vmi_name == vmi.meta.name && migration.meta.space == vmi.meta.space &&
            !migration.is_final()) {
            const auto phase = migration.phase.empty() ? "not started" : migration.phase.str();
            const bool has_target =
                vmi.migration && !vmi.migration->completed && !vmi.migration->target_node.empty();
            return "migration " + migration.meta.name + " is in progress (" + phase +
                   (has_target ? ", to " + vmi.migration->target_node.str() : "") +
                   "): KubeVirt accepts no other migration until it finishes";
        }
    }
    return std::nullopt;
}

void add_vm_notes(const Objects& objects, const kube::Vmi& vmi, const migration::MovingVm& vm,
                  const CpuDemand& demand, const VmSearch& search, migration::Placement& out) {
    using migration::NoteKind;
    add_note(out, NoteKind::warning, "under-way", underway_note(objects, vmi).value_or(""));
    add_note(out, NoteKind::warning, "frozen-selectors", frozen_note(objects, vm).value_or(""));
    for (const auto& note : demand.pod.notes) {
        add_note(out, NoteKind::assumption, "selectors", note);
    }
    if (vm.cpu_model == "host-model" && demand.cpu.doubt.empty() && demand.cpu_assumed) {
        add_note(out, NoteKind::assumption, "cpu-assumed",
                 "the VM's CPU is assumed to be " + demand.cpu.model +
                     ", based on its selectors or the labels of " + vm.node +
                     "; only its live XML shows the actual CPU");
    }
    for (auto& note : search.notes()) {
        add_note(out, std::move(note));
    }
    // KubeVirt's LiveMigratable condition already covers devices that prevent a migration.
    add_note(out, NoteKind::background, "devices-not-checked", migration::not_judged(demand.cpu));
    add_note(out, NoteKind::background, "disks-copied", copied_disks_text(vmi));
}

/// It can be migrated nowhere. Each node's further reasons tell why it does not start there.
migration::Placement place_not_started(const Objects& objects, const kube::Vmi& vmi,
                                       migration::MovingVm vm) {
    auto placement = place_pending_vmi(objects, vmi, std::move(vm));
    if (const auto stopped = why_not_movable(vmi)) {
        for (auto& each : placement.nodes) {
            migration::refuse(each.comparison, *stopped);
        }
    }
    return placement;
}

}  // namespace

migration::MovingVm moving_vm(const Objects& objects, const kube::Vmi& vmi,
                              const kube::LauncherPod* launcher, const kube::Node* node) {
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    migration::MovingVm vm;
    vm.node = vmi.node.str();
    if (kubevirt != nullptr) {
        vm.cluster_selectors = plain_labels(kubevirt->node_selectors);
    }
    vm.vm_selectors = plain_labels(vmi.node_selector);
    vm.arch = vmi.architecture.str();
    vm.machine_type = vmi.machine.empty() ? vmi.machine_asked.str() : vmi.machine.str();
    vm.cpu_model = cpu_model_of(vmi, kubevirt);
    add_features(vmi, vm);
    const auto& rules = kubevirt_rules(kubevirt);
    vm.asks_vendor = rules.vendor_selector;
    if (std::ranges::count(vmi.other_demands, "dedicatedCpuPlacement") > 0) {
        vm.cpu_manager_label = rules.cpu_manager_label;
    }
    if (vmi.tsc_hz && *vmi.tsc_hz > 0) {
        vm.tsc_hz = static_cast<std::uint64_t>(*vmi.tsc_hz);
    }
    const auto* emulation = kube::find_condition(vmi.conditions, "SoftwareEmulation");
    vm.emulated = emulation != nullptr && emulation->status == "True";
    vm.moved = launcher != nullptr ? !launcher->migration_uid.empty() : vmi.migration.has_value();
    if (launcher != nullptr) {
        vm.pod = plain_labels(launcher->node_selector);
    }
    if (node != nullptr) {
        vm.source = plain_labels(node->labels);
    }
    return vm;
}

std::optional<Reason> why_not_running(const kube::Vmi& vmi) {
    Reason reason{.code = ReasonCode::not_running, .layer = Layer::stock, .text = {}, .keys = {}};
    if (vmi.phase != "Running") {
        reason.text = "the VMI is not running: its phase is " +
                      (vmi.phase.empty() ? "not set yet" : vmi.phase.str());
        return reason;
    }
    if (vmi.deletion) {
        reason.text = "the VMI is being deleted";
        return reason;
    }
    return std::nullopt;
}

std::optional<Reason> why_not_movable(const kube::Vmi& vmi) {
    const auto* movable = kube::find_condition(vmi.conditions, "LiveMigratable");
    if (auto stopped = why_not_running(vmi);
        stopped || movable == nullptr || movable->status != "False") {
        return stopped;
    }
    auto first = not_migratable_reasons(vmi, nullptr).front();
    return Reason{ReasonCode::not_migratable, Layer::stock, std::move(first.text), {first.reason}};
}

migration::Placement place_vmi(const Objects& objects, const kube::Vmi& vmi,
                               const migration::CpuMap* map, const migration::MoveWish& wish,
                               const SchedulingView* view) {
    std::optional<SchedulingView> own_view;
    if (view == nullptr && objects.scheduling != nullptr && !why_not_running(vmi)) {
        view = &own_view.emplace(objects, vmi);
    }
    auto placement = place_without_obstacles(objects, vmi, map, wish, view);
    const Obstacles obstacles(objects, view == nullptr ? nullptr : &view->index());
    apply_obstacles(obstacles.of(vmi, launcher_of(objects, vmi), wish.evacuation), placement);
    return placement;
}

migration::Placement place_without_obstacles(const Objects& objects, const kube::Vmi& vmi,
                                             const migration::CpuMap* map,
                                             const migration::MoveWish& wish,
                                             const SchedulingView* view) {
    const auto own = find_node(objects, vmi.node.view());
    const auto* launcher = launcher_of(objects, vmi);
    auto vm = moving_vm(objects, vmi, launcher, own ? *own : nullptr);
    if (waits_for_node(vmi) && objects.scheduling != nullptr) {
        return place_not_started(objects, vmi, std::move(vm));
    }
    vm.added = wish.added;
    vm.term = wish.term;
    const NodeClasses classes(objects, map, tsc_labels_for(vm));
    CpuDemand demand(vm, classes, map);
    if (const auto* running = running_cpu_of(objects, vmi)) {
        demand.use_running_cpu(*running, map);
    }
    const auto failures = FailedMigrations(objects).against(vmi, demand.cpu);
    const VmSearch search(objects, vmi, launcher, demand, view, failures);
    const auto& blocked = search.blocked();
    const bool runs = !blocked || blocked->code != ReasonCode::not_running;
    migration::Placement placement;
    placement.subject = full_name(vmi.meta);
    placement.source = vm.node;
    placement.nodes.reserve(objects.nodes.size());
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        const auto& name = objects.nodes[i].meta.name;
        if (name != vm.node) {
            placement.nodes.push_back({.node = name, .comparison = search.answer(i)});
        }
    }
    if (runs) {
        add_hindrance_notes(objects, vmi, placement);
        add_vm_notes(objects, vmi, vm, demand, search, placement);
        for (const auto& note : failures.notes) {
            add_note(placement, migration::NoteKind::warning, "past-failure", note);
        }
    }
    return placement;
}

migration::Labels own_selectors(const Objects& objects, const kube::Vmi& vmi) {
    const auto own = find_node(objects, vmi.node.view());
    const auto vm = moving_vm(objects, vmi, launcher_of(objects, vmi), own ? *own : nullptr);
    auto pod = migration::target_pod(vm);
    pod.stock.vendors.clear();
    return migration::selectors_of(pod);
}

MovingVms::MovingVms(const Objects& objects) : objects_(objects) {
    for (const auto& pod : objects.launchers) {
        launchers_.emplace(pod.vmi_name, &pod);
    }
    for (const auto& node : objects.nodes) {
        nodes_.emplace(node.meta.name, &node);
    }
}

migration::MovingVm MovingVms::without_source(const kube::Vmi& vmi) const {
    const kube::LauncherPod* launcher = nullptr;
    const auto [begin, end] = launchers_.equal_range(vmi.meta.name);
    for (auto each = begin; each != end; ++each) {
        launcher =
            runs(*each->second, vmi) ? preferred_launcher(launcher, *each->second) : launcher;
    }
    return moving_vm(objects_, vmi, launcher, nullptr);
}

std::optional<migration::Labels> MovingVms::labels_of(std::string_view node) const {
    const auto found = nodes_.find(node);
    return found == nodes_.end() ? std::nullopt
                                 : std::optional{plain_labels(found->second->labels)};
}

bool MovingVms::goes_by_node(const kube::Vmi& vmi) const {
    auto vm = without_source(vmi);
    vm.source = labels_of(vmi.node.view());
    return vm.cpu_model == "host-model" && !migration::target_pod(vm).frozen;
}

}  // namespace scout::cluster
