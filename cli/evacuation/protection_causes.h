// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cluster/evacuation/vm_protection.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::cli {

/// VMs that are not protected for the same reason.
struct ProtectionCause {
    /// The VM whose fix suffices for all: the one that needs the most time, or else the first.
    const cluster::VmProtection* example = nullptr;
    std::vector<std::string> vms = {};
    std::string reason = {};  ///< holds for all of the VMs
};

/// The largest group comes first. The number of groups does not grow with the number of VMs.
/// Refers to `vms`.
[[nodiscard]] std::vector<ProtectionCause> protection_causes(
    const std::vector<cluster::VmProtection>& vms);

/// How `count` VMs get the preStop hook. The command names `vm`, which is one of them.
[[nodiscard]] std::string hook_fix(const std::string& vm, std::size_t count,
                                   const migration::PrintedCommands& commands);

/// What would protect the VM, and the `count` VMs that share its cause. May be empty.
[[nodiscard]] std::string protection_fix(const cluster::VmProtection& vm, std::size_t count,
                                         const migration::PrintedCommands& commands);

}  // namespace scout::cli
