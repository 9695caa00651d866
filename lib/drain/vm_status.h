// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "cluster/source/dump.h"
#include "drain/record.h"
#include "kube/kubevirt/vmi.h"

/// How a VMI has ended. The causes of a loss are those of the event `lost`.
namespace scout::drain {

// The two ends that are no loss.
inline constexpr std::string_view by_owner = "owner";
inline constexpr std::string_view by_poweroff = "poweroff";
/// Its launcher pod was deleted or evicted, so KubeVirt pressed the power button.
inline constexpr std::string_view by_pod_stop = "pod-stopped";

[[nodiscard]] bool is_paused_on_error(const kube::Vmi& vmi);

/// Empty while the VMI lives. Only the Events tell by_poweroff from by_pod_stop.
[[nodiscard]] std::string_view end_of(const kube::Vmi& vmi);

/// `has_succeeded`: end_of() gave by_poweroff. Otherwise the VMI went while no watch ran.
[[nodiscard]] std::string_view end_by_events(const cluster::Dump& dump, const WatchedVm& vm,
                                             bool has_succeeded);

/// Whether the VM runs, or its owner has stopped or deleted it.
[[nodiscard]] bool has_recovered(const cluster::Dump& dump, const std::string& name);

}  // namespace scout::drain
