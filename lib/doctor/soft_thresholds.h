// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fleet/status.h"

/// Chooses soft eviction thresholds that evict nothing at a node's present usage.
///
/// Hard thresholds are never changed. The kubelet subtracts them from the node's allocatable
/// resources, rejects the pods that no longer fit, and does not start if the memory manager's
/// reservedMemory no longer adds up.
namespace scout::doctor {

/// The values are in the kubelet's notation.
struct SoftThreshold {
    std::string signal;
    std::string value;
    std::string minimum_reclaim;
};

struct OmittedSignal {
    std::string signal;
    std::string reason;
};

struct ThresholdPlan {
    std::vector<SoftThreshold> add;
    std::vector<OmittedSignal>
        omitted;  ///< they need a soft threshold, but none is known to be safe
    std::optional<std::int64_t> max_pod_grace_seconds;  ///< none: it is long enough
    bool unknown_node = false;                          ///< its kubelet's settings are unknown

    [[nodiscard]] bool omits(std::string_view signal) const;
};

[[nodiscard]] bool has_memory_threshold(const fleet::KubeletStatus& kubelet);

/// The memory and disk signals that need a soft threshold and have none.
[[nodiscard]] std::vector<std::string> signals_without_soft_threshold(
    const fleet::KubeletStatus& kubelet);

/// Proposes nothing for the signals in `unusable`.
[[nodiscard]] ThresholdPlan plan_thresholds(const fleet::KubeletStatus& kubelet,
                                            const std::vector<OmittedSignal>& unusable);

}  // namespace scout::doctor
