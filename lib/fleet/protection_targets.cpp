// SPDX-License-Identifier: Apache-2.0

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/guard/disk_text.h"
#include "cluster/guard/guard.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "cluster/source/collection.h"
#include "cluster/source/gaps.h"
#include "fleet/protection.h"
#include "migration/remedy/causes.h"

namespace scout::fleet {
namespace {

using migration::ProtectionVerdict;

void advise_on_targets(cluster::VmProtection& vm, const cluster::VmReach* reach) {
    vm.advises_hook = false;
    vm.with_others.reset();
    if (vm.answer.verdict == ProtectionVerdict::node_not_ready) {
        vm.advice = "bring the node back; a VM cannot migrate from a node that is down";
    } else if (vm.answer.verdict == ProtectionVerdict::no_target) {
        const auto most = reach->main_refusal();
        vm.target_cause = most ? remedy::cause_of_refusal(*most) : "no-other-node";
        vm.advice = remedy::cause_row(remedy::Situation::drain, vm.target_cause)->fix;
    } else {
        vm.advice = "find out what is unknown about each node with 'scoutctl where'";
    }
}

/// An escalated migration has its own policy, so a timeout under the usual one does not count.
bool has_target_if_escalated(const cluster::VmProtection& vm, const cluster::Objects& objects,
                             const migration::CpuMap* map,
                             std::optional<cluster::SchedulingView>& view) {
    const auto& usual = vm.answer.forecast;
    if (usual && usual->expected.moved()) {
        return false;
    }
    if (!view && objects.scheduling != nullptr) {
        view.emplace(objects);
    }
    const auto vmi = cluster::find_vmi(objects, vm.vmi);
    return vmi && std::ranges::any_of(
                      cluster::place_vmi(objects, **vmi, map, {}, view ? &*view : nullptr).nodes,
                      cluster::only_times_out, &migration::NodeAnswer::comparison);
}

/// KubeVirt calls such a VM migratable, but its evacuation would fail or lose writes.
void check_disk_move(const cluster::Guard& guard, cluster::VmProtection& vm) {
    using cluster::DiskCause;
    const auto disks = guard.disks_of(vm.vmi);
    const bool harms =
        disks.cause == DiskCause::split ||
        (disks.state == cluster::DiskState::copying && disks.cause != DiskCause::none &&
         disks.cause != DiskCause::running && disks.cause != DiskCause::waiting);
    if (harms) {
        vm.answer.verdict = ProtectionVerdict::not_migratable;
        vm.answer.timing_size = 0;
        vm.advises_hook = false;
        vm.with_others.reset();
    }
    if (disks.state != cluster::DiskState::settled && disks.cause != DiskCause::none &&
        vm.answer.verdict == ProtectionVerdict::not_migratable) {
        vm.answer.why = fmt::format("it has {}", summary_of(disks.cause));
        vm.advice = "first finish or undo the change of its claims, as 'scoutctl why' shows";
    }
}

std::set<std::string_view> nodes_not_ready(const cluster::Objects& objects) {
    std::set<std::string_view> names;
    for (const auto& node : objects.nodes) {
        const auto* ready = kube::find_condition(node.conditions, "Ready");
        if (ready != nullptr && !kube::is_true(ready)) {
            names.insert(node.meta.name);
        }
    }
    return names;
}

}  // namespace

std::vector<cluster::NeededKind> placement_kinds(const cluster::NeededKind& nodes) {
    return {nodes,
            {.kind = "VirtualMachineInstance", .required = true},
            {.kind = "Pod", .required = true},
            {.kind = "KubeVirt", .required = true},
            {.kind = "VirtualMachineInstanceMigration"},
            {.kind = "PersistentVolumeClaim"},
            {.kind = "PersistentVolume"},
            {.kind = "CSINode"},
            {.kind = "VolumeAttachment"},
            {.kind = "ResourceQuota"}};
}

TargetInput target_input(const cluster::Dump& dump, const std::string& vm,
                         const std::string& node) {
    const cluster::NeededKind nodes{
        .kind = "Node", .required = true, .affects = cluster::Affects::no};
    const auto gaps =
        cluster::find_gaps(dump, {.kinds = placement_kinds(nodes), .vm = vm, .node = node});
    const auto may_add_targets = [](const cluster::Gap& gap) {
        return gap.affects != cluster::Affects::yes;
    };
    // A dump with one node is more likely an excerpt than a whole cluster.
    const bool has_nodes = dump.objects.nodes.size() > (cluster::has_whole_lists(dump) ? 0U : 1U);
    if (!has_nodes || std::ranges::any_of(gaps, may_add_targets)) {
        return TargetInput::none;
    }
    return gaps.empty() ? TargetInput::complete : TargetInput::refusals;
}

bool is_settled(const cluster::VmReach& vm, TargetInput input) {
    return input == TargetInput::complete ||
           (input == TargetInput::refusals && vm.verdict() == migration::Verdict::cannot);
}

std::string refusals_text(const cluster::VmReach& vm) {
    std::vector<std::string> parts;
    parts.reserve(vm.cannot.size());
    for (const auto& [code, nodes] : vm.cannot) {
        parts.push_back(fmt::format("{} {}", nodes, to_string(code)));
    }
    return fmt::format("{}", fmt::join(parts, ", "));
}

void complete_protection(ProtectionListing& listing, const cluster::Objects& objects,
                         const cluster::ClusterReach& reach, TargetInput input,
                         const migration::CpuMap* map) {
    std::unordered_map<std::string_view, const cluster::VmReach*> by_name;
    for (const auto& vm : reach.vms) {
        by_name.emplace(vm.vmi, &vm);
    }
    const auto not_ready = nodes_not_ready(objects);
    std::optional<cluster::SchedulingView> view;
    bool all_checked = input == TargetInput::complete;
    const cluster::Guard guard(objects);
    for (auto& vm : listing.vms) {
        check_disk_move(guard, vm);
        const auto found = by_name.find(vm.vmi);
        const auto* own = found == by_name.end() ? nullptr : found->second;
        migration::TargetFacts facts{.node_down = not_ready.contains(vm.node)};
        const bool needs_target =
            vm.answer.verdict == ProtectionVerdict::guarded && !facts.node_down;
        if (needs_target && own != nullptr && is_settled(*own, input)) {
            const bool escalates = own->verdict() == migration::Verdict::unknown &&
                                   has_target_if_escalated(vm, objects, map, view);
            facts.has_target = escalates ? migration::Verdict::can : own->verdict();
            facts.refusals = refusals_text(*own);
        } else if (needs_target) {
            all_checked = false;
        }
        if (migration::judge_targets(facts, vm.answer)) {
            advise_on_targets(vm, own);
        }
    }
    std::erase_if(listing.notes, [&listing, all_checked](const std::string& note) {
        return all_checked && code_of_note(listing.note_kinds, note) == target_note_code;
    });
}

}  // namespace scout::fleet
