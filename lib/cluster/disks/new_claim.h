// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "cluster/disks/disk_plan.h"
#include "cluster/disks/storage_index.h"

namespace scout::cluster::disks {

/// Chooses the name, labels, modes and size of the claim that replaces `old`. An empty class stands
/// for its own.
[[nodiscard]] PlannedDisk plan_claim(const StorageIndex& index, const VolumeClaim& old,
                                     std::string_view storage_class, DiskIssues& out);

}  // namespace scout::cluster::disks
