// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cluster/evacuation/stop_hook_script.h"
#include "cluster/model/evacuation_rules.h"
#include "kube/kubevirt/new_pod.h"
#include "kube/kubevirt/vmi.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {

struct StopHookPatch {
    std::string patch;  ///< a JSON Patch of the pod; empty: no change
    std::vector<std::string> warnings;
};

/// The time that a hold leaves for the shutdown of this pod's guest. `vmi` may be null.
[[nodiscard]] std::chrono::seconds reserve_of(const kube::NewPod& pod, const EvacuationRules& rules,
                                              const kube::Vmi* vmi);

/// Adds virt-scout's preStop hook to a launcher's `compute` and virtiofs containers, and extends
/// the pod's grace period for the reserve. An existing exec hook runs beside ours and keeps its
/// exit code. A container with another kind of hook is left unchanged.
[[nodiscard]] StopHookPatch add_stop_hooks(const kube::NewPod& pod,
                                           std::chrono::seconds reserve = migration::base_reserve);

}  // namespace scout::cluster
