// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/guard/disk_state.h"
#include "cluster/model/objects.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {

/// The next safe step for a VM whose disks are not settled. It changes nothing unless it is certain
/// which claims have the guest's data.
[[nodiscard]] remedy::Remedy disk_remedy(const Objects& objects, const kube::ObjectMeta& vm,
                                         const DiskComparison& disks);

/// The command that begins or continues a move. `vm` is NAMESPACE/NAME.
[[nodiscard]] remedy::Run move_disks_action(const std::string& vm);

}  // namespace scout::cluster
