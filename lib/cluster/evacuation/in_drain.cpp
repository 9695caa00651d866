// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/in_drain.h"

#include <string_view>

#include "kube/kubevirt/kubevirt.h"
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

migration::EvictionStrategy eviction_strategy(const kube::Vmi& vmi,
                                              const kube::KubeVirt* kubevirt) {
    return migration::effective_strategy(
        vmi.eviction_strategy.view(),
        kubevirt == nullptr ? std::string_view{} : kubevirt->eviction_strategy.view());
}

InDrain in_drain(const kube::Vmi& vmi, const kube::KubeVirt* kubevirt) {
    const auto strategy = eviction_strategy(vmi, kubevirt);
    if (vmi.eviction_strategy.empty() && kubevirt == nullptr) {
        return InDrain::unknown;
    }
    if (strategy == migration::EvictionStrategy::external) {
        return InDrain::awaited;
    }
    const auto* said = kube::find_condition(vmi.conditions, "LiveMigratable");
    const bool migratable = said != nullptr && said->status == "True";
    const auto outcome = migration::eviction_outcome(strategy, migratable);
    return outcome == migration::EvictionOutcome::evicted ? InDrain::shut_down : InDrain::moved;
}

}  // namespace scout::cluster
