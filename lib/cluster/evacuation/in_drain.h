// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/vmi.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {

/// What a drain does with a VM, by its eviction strategy.
enum class InDrain : std::uint8_t {
    moved,
    unknown,    ///< the VM has no strategy of its own, and the cluster's is not known
    awaited,    ///< it waits for another controller to migrate the VM: strategy External
    shut_down,  ///< it deletes the launcher
};
[[nodiscard]] std::string_view to_string(InDrain in_drain) noexcept;  // "moved", "shut-down", …

// `kubevirt` is null if it is not known.
[[nodiscard]] migration::EvictionStrategy eviction_strategy(const kube::Vmi& vmi,
                                                            const kube::KubeVirt* kubevirt);
[[nodiscard]] InDrain in_drain(const kube::Vmi& vmi, const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
