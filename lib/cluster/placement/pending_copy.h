// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/placement/vm_obstacles.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {

/// Whether the VMI's pending copy must fail for lack of space. The claims may be null.
[[nodiscard]] bool is_too_small(const kube::Vmi& vmi, const VolumeClaim* from,
                                const VolumeClaim* to);

/// Every migration of a VMI carries its pending volume migration, and fails with it.
void check_pending_copy(const VmToCheck& vm, std::vector<Obstacle>& out);

}  // namespace scout::cluster
