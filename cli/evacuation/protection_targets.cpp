// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/protection_targets.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/session/needs.h"
#include "cluster/source/collection.h"
#include "cluster/source/gaps.h"

namespace scout::cli {
namespace {

using migration::ProtectionVerdict;
using migration::ReasonCode;

bool needs_other_cpu(const cluster::VmReach& vm) {
    const auto most = vm.main_refusal();
    return most == ReasonCode::vendor || most == ReasonCode::model || most == ReasonCode::feature ||
           most == ReasonCode::stale_selector;
}

/// The fix for the main reason. It holds no names, so that VMs share it.
std::string target_advice(const cluster::VmReach& vm) {
    const auto most = vm.main_refusal();
    if (!most) {
        return "add a second node that runs VMs";
    }
    if (needs_other_cpu(vm)) {
        return "give the VM a CPU model that other nodes can run, and restart it once";
    }
    switch (*most) {
        case ReasonCode::selector:
        case ReasonCode::node_affinity:
            return "change the VM's nodeSelector or affinity so that it allows other nodes";
        case ReasonCode::pod_affinity:
        case ReasonCode::pod_anti_affinity:
        case ReasonCode::topology_spread:
            return "relax the VM's pod affinity or spread rules, or add a node";
        case ReasonCode::resources:
            return "free capacity or quota for a second launcher pod, or add a node";
        case ReasonCode::taint:
        case ReasonCode::unschedulable:
            return "uncordon, repair or untaint another node";
        case ReasonCode::volume:
            return "make the VM's volumes available on other nodes";
        default:
            return "remove what keeps the VM from the other nodes";
    }
}

void set_verdict(cluster::VmProtection& vm, ProtectionVerdict verdict, std::string why,
                 std::string advice) {
    vm.answer.verdict = verdict;
    vm.answer.why = std::move(why);
    vm.answer.timing_size = 0;
    vm.advice = std::move(advice);
    vm.advises_hook = false;
    vm.with_others.reset();
}

void apply_reach(cluster::VmProtection& vm, const cluster::VmReach& reach) {
    if (reach.verdict() == migration::Verdict::cannot) {
        const auto refusals = reach.cannot.empty() ? "" : " (" + refusals_text(reach) + ")";
        set_verdict(vm, ProtectionVerdict::no_target, "no other node can take it" + refusals,
                    target_advice(reach));
        vm.advises_restart = needs_other_cpu(reach);
    } else if (reach.verdict() == migration::Verdict::unknown) {
        set_verdict(vm, ProtectionVerdict::unknown,
                    "it is not known whether another node can take it",
                    "find out what is unknown about each node with 'scoutctl where'");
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

TargetInput target_input(const cluster::Dump& dump, const std::string& vm,
                         const std::string& node) {
    const auto gaps = cluster::find_gaps(
        dump, {.kinds = needs::placement_kinds(needs::target_nodes), .vm = vm, .node = node});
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

void check_targets(fleet::ProtectionListing& listing, const cluster::Dump& dump,
                   const cluster::ClusterReach& reach, TargetInput input) {
    std::unordered_map<std::string_view, const cluster::VmReach*> by_name;
    for (const auto& vm : reach.vms) {
        by_name.emplace(vm.vmi, &vm);
    }
    const auto not_ready = nodes_not_ready(dump.objects);
    bool all_checked = input == TargetInput::complete;
    for (auto& vm : listing.vms) {
        const auto found = by_name.find(vm.vmi);
        if (not_ready.contains(vm.node)) {
            set_verdict(vm, ProtectionVerdict::node_not_ready, "its node is not ready",
                        "bring the node back; a VM cannot migrate from a node that is down");
        } else if (vm.answer.verdict != ProtectionVerdict::guarded) {
            continue;
        } else if (found != by_name.end() && is_settled(*found->second, input)) {
            apply_reach(vm, *found->second);
        } else {
            all_checked = false;
        }
    }
    std::erase_if(listing.notes, [&listing, all_checked](const std::string& note) {
        return all_checked && code_of_note(listing.note_kinds, note) == fleet::target_note_code;
    });
}

}  // namespace scout::cli
