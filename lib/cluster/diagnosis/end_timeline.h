// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/diagnosis/cause_facts.h"
#include "cluster/source/records.h"
#include "migration/diagnosis/cause.h"

namespace scout::cluster {

/// What happened on a launcher's neighbours: its node, that node's virt-handler, the VM's volumes
/// and its migrations. The oldest first. `facts` must have the launcher's node and Events. Pure.
[[nodiscard]] std::vector<migration::TimelineEntry> end_timeline(
    const Records& records, const LauncherSeen& launcher, const migration::CauseFacts& facts);

}  // namespace scout::cluster
