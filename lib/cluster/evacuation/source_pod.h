// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>

#include "base/clock.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"

// virt-controller fails a running VMI that has no pod object on its node, even if the guest already
// runs elsewhere (KubeVirt 1.9, updateStatus() in pkg/virt-controller/watch/vmi/lifecycle.go).
// These rules say how long the object of a migration's source pod must therefore stay.

namespace scout::cluster {

/// Twice the time that KubeVirt gives a target to report the guest.
inline constexpr std::chrono::seconds source_pod_hold_limit{120};

enum class SourcePodHold : std::uint8_t {
    none,
    until_switch,      ///< the VMI still names the pod's node
    until_controller,  ///< the VMI names the target, but virt-controller may not have seen that
};

/// The state of the objects that the VMI's migrationState names. Unknown counts as true.
struct LastMigration {
    bool unfinished = true;   ///< the migration object exists and is not final
    bool target_runs = true;  ///< the target pod is not known to be final
};

/// Whether the pod has finished, less than the limit ago. No other pod is held.
[[nodiscard]] bool ended_recently(const kube::LauncherPod& pod, WallTime now);

[[nodiscard]] SourcePodHold source_pod_hold(const kube::LauncherPod& pod, const kube::Vmi& vmi,
                                            LastMigration last, WallTime now);

}  // namespace scout::cluster
