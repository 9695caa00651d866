// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/source/records.h"
#include "migration/diagnosis/stuck.h"

namespace scout::cluster {

/// How long the transfer of a Running migration may take. `vmi` and `kubevirt` may be null.
[[nodiscard]] migration::StuckTransfer transfer_of(const kube::MoveRecord& move,
                                                   const kube::VmiRecord* vmi,
                                                   const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
