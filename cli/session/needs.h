// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "cluster/source/gaps.h"
#include "fleet/protection.h"

namespace scout::cli {

/// The objects of a cluster that the answer of a command depends on.
struct CommandNeeds {
    cluster::Needs objects;
    /// The command gives a verdict or an all-clear, so a gap makes it exit with 3.
    bool is_question = false;
    bool works_without_nodes = false;  ///< VMIs alone allow some answer
};

/// The parts from which commands state their needs.
namespace needs {

using cluster::Affects;
using cluster::NeededKind;

inline constexpr NeededKind all_nodes{.kind = "Node", .required = true, .affects = Affects::both};
inline constexpr NeededKind target_nodes{.kind = "Node", .required = true, .affects = Affects::no};
inline constexpr NeededKind all_vmis{.kind = "VirtualMachineInstance", .required = true};
inline constexpr NeededKind all_pods{.kind = "Pod", .required = true};
inline constexpr NeededKind kubevirt_object{.kind = "KubeVirt", .required = true};
inline constexpr NeededKind any_vmis{.kind = all_vmis.kind};
inline constexpr NeededKind any_kubevirt{.kind = "KubeVirt"};
inline constexpr NeededKind any_migrations{.kind = "VirtualMachineInstanceMigration"};
inline constexpr NeededKind any_policies{.kind = "MigrationPolicy"};
inline constexpr NeededKind any_events{.kind = "Event"};
inline constexpr NeededKind any_pods{.kind = "Pod"};

inline CommandNeeds question(std::vector<NeededKind> kinds, std::string vm = {},
                             std::string node = {}) {
    return {.objects = {.kinds = std::move(kinds), .vm = std::move(vm), .node = std::move(node)},
            .is_question = true,
            .works_without_nodes = true};
}

inline CommandNeeds listing(std::vector<NeededKind> kinds, std::string node = {}) {
    return {.objects = {.kinds = std::move(kinds), .vm = {}, .node = std::move(node)}};
}

using fleet::placement_kinds;

/// Whether the command checks capacity and volumes, as those that need placement_kinds() do.
inline bool checks_scheduling(const CommandNeeds& needs) {
    return std::ranges::count(needs.objects.kinds, "PersistentVolumeClaim", &NeededKind::kind) > 0;
}

}  // namespace needs

/// Whether the MigrationPolicies were read.
inline bool has_policies(const cluster::Dump& dump) {
    return cluster::find_gaps(dump, {.kinds = {needs::any_policies}, .vm = {}, .node = {}}).empty();
}

}  // namespace scout::cli
