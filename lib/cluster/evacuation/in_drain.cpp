// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/in_drain.h"

#include <string_view>

#include "cluster/evacuation/vm_protection.h"
#include "kube/kubevirt/vmi.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {

std::string_view to_string(InDrain in_drain) noexcept {
    switch (in_drain) {
        case InDrain::moved:
            return "moved";
        case InDrain::unknown:
            return "unknown";
        case InDrain::awaited:
            return "awaited";
        case InDrain::shut_down:
            break;
    }
    return "shut-down";
}

InDrain in_drain(const kube::Vmi& vmi, const VmProtection& protection, bool kubevirt_known) {
    if (protection.strategy_of_cluster && !kubevirt_known) {
        return InDrain::unknown;
    }
    if (protection.strategy == migration::EvictionStrategy::external) {
        return InDrain::awaited;
    }
    const auto* said = kube::find_condition(vmi.conditions, "LiveMigratable");
    const bool migratable = said != nullptr && said->status == "True";
    const auto outcome = migration::eviction_outcome(protection.strategy, migratable);
    return outcome == migration::EvictionOutcome::evicted ? InDrain::shut_down : InDrain::moved;
}

}  // namespace scout::cluster
