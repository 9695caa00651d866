// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/history/forecasts.h"
#include "cluster/model/objects.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/source/dump.h"
#include "cluster/source/gaps.h"
#include "fleet/answers.h"
#include "fleet/fleet.h"
#include "migration/cpu/cpu_map.h"

/// The protection of VMs, in two steps. An aggregator lacks the objects for the second. Pure.
namespace scout::fleet {

/// Without `reported`, the kubelets' settings come from the dump. `forecasts` may be null, unless
/// the dump has only some of the cluster's VMs. Errors: a VM or node of the question is not found.
[[nodiscard]] Result<ProtectionListing> protection_of(
    const cluster::Dump& dump, const ProtectionQuestion& question = {},
    const std::optional<ToldPressures>& reported = {},
    const cluster::Forecasts* forecasts = nullptr);

/// What KubeVirt and the scheduler decide a migration's target by.
[[nodiscard]] std::vector<cluster::NeededKind> placement_kinds(const cluster::NeededKind& nodes);

/// What an input can show about the targets of VMs.
enum class TargetInput : std::uint8_t {
    none,      ///< it lacks nodes
    refusals,  ///< it lacks other objects, which could only rule out more nodes
    complete,
};

/// `vm` and `node` limit the question as in cluster::Needs.
[[nodiscard]] TargetInput target_input(const cluster::Dump& dump, const std::string& vm = {},
                                       const std::string& node = {});

/// Whether the input supports the VM's count of targets.
[[nodiscard]] bool is_settled(const cluster::VmReach& vm, TargetInput input);

/// The nodes that refuse the VM, by reason: "2 selector, 1 taint".
[[nodiscard]] std::string refusals_text(const cluster::VmReach& vm);

/// Adds the VMs' targets and the readiness of their nodes to the verdicts. If the input cannot show
/// a VM's targets, its verdict stays, with a note. `map` may be null.
void complete_protection(ProtectionListing& listing, const cluster::Objects& objects,
                         const cluster::ClusterReach& reach, TargetInput input,
                         const migration::CpuMap* map);

}  // namespace scout::fleet
