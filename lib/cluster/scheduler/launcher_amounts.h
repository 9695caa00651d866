// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/scheduler/object_index.h"
#include "migration/scheduler/cluster.h"

/// What a new launcher pod of a VMI requests, as KubeVirt's renderresources.go computes it. Pure.
namespace scout::cluster {

struct LauncherAmounts {
    /// The requests. Where they are not certain, `most` and `least` are the bounds.
    migration::scheduling::Resources most;
    migration::scheduling::Resources least;
    /// Includes the limits that KubeVirt adds when a ResourceQuota restricts limits.
    migration::scheduling::Resources limits;
};

/// With `launcher`, its amounts are corrected for the settings of the KubeVirt object that have
/// changed since it was created. Differences that no setting explains come from admission and stay.
/// If `launcher` is null, the amounts come from the VMI alone; they are empty if it has no memory.
/// `spec` replaces the VMI's entry in the index.
[[nodiscard]] LauncherAmounts launcher_amounts(const ObjectIndex& index, const kube::Vmi& vmi,
                                               const kube::LauncherPod* launcher,
                                               const VmiWishes* spec = nullptr);

}  // namespace scout::cluster
