// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cluster/evacuation/vm_protection.h"

namespace scout::cli {

/// VMs that are not protected for the same reason.
struct ProtectionCause {
    /// The VM whose fix suffices for all: the one that needs the most time, or else the first.
    const cluster::VmProtection* example = nullptr;
    std::vector<std::string> vms = {};
    std::vector<const cluster::VmProtection*> members = {};
    std::string reason = {};  ///< holds for all of the VMs
};

/// The largest group comes first. The number of groups does not grow with the number of VMs.
/// Refers to `vms`.
[[nodiscard]] std::vector<ProtectionCause> protection_causes(
    const std::vector<cluster::VmProtection>& vms);

}  // namespace scout::cli
