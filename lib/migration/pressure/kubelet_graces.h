// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "migration/pressure/eviction_thresholds.h"

namespace scout::migration {

/// What the kubelet of a node gives a pod in its own right, whatever the pod's own time is.
struct KubeletGraces {
    /// evictionMaxPodGracePeriod; none: it has no soft threshold, and evicts at hard ones alone.
    std::optional<std::chrono::seconds> soft;
    /// When its node shuts down; none: it does not wait for pods.
    std::optional<std::chrono::seconds> shutdown;
    /// virt-handler stops with them then (handler_stops_with_vms()): nothing is moved in that time.
    bool handler_stops = false;
    /// Of what no soft threshold warns: too little of it ends a pod at once.
    std::vector<PressureSignal> hard_alone = {};

    friend bool operator==(const KubeletGraces&, const KubeletGraces&) = default;
};

}  // namespace scout::migration
