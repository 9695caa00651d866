// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/evacuation/vm_protection.h"
#include "cluster/source/dump.h"

namespace scout::cluster {

/// As vm_protections(), but an absent Node counts as deleted only if the dump has all nodes.
[[nodiscard]] std::vector<VmProtection> dump_protections(const Dump& dump,
                                                         const KubeletWords& kubelets,
                                                         bool plugins_known,
                                                         PodList pods = PodList::partial,
                                                         const Forecasts* forecasts = nullptr);

}  // namespace scout::cluster
