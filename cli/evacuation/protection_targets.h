// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "cluster/placement/vm_reach.h"
#include "cluster/source/dump.h"
#include "fleet/answers.h"

namespace scout::cli {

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

/// Takes the verdict `protected` from each VM that has no target or whose node is not ready. If the
/// input cannot show a VM's targets, its verdict stays, with a note.
void check_targets(fleet::ProtectionListing& listing, const cluster::Dump& dump,
                   const cluster::ClusterReach& reach, TargetInput input);

inline void check_targets(fleet::ProtectionListing& listing, const cluster::Dump& dump,
                          const cluster::ClusterReach& reach) {
    check_targets(listing, dump, reach, target_input(dump));
}

}  // namespace scout::cli
