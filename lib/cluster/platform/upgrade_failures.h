// SPDX-License-Identifier: Apache-2.0
// What holds Harvester's upgrade however young its step is, because waiting does not cure it.
#pragma once

#include <optional>

#include "cluster/platform/upgrade_waits.h"

namespace scout::cluster {

/// The upgrade's latest job, if it has failed and its node is still in that step.
[[nodiscard]] std::optional<UpgradeHold> failed_upgrade_job(const Objects& objects);

/// The waits for volumes that had no room for a replica long before the present step.
[[nodiscard]] UpgradeHolds unschedulable_volume_waits(const Objects& objects);

}  // namespace scout::cluster
