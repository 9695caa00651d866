// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/disks/disk_plan.h"
#include "cluster/history/forecasts.h"
#include "cluster/migrate/move_forecast.h"
#include "cluster/model/disk_move_record.h"
#include "cluster/model/guard_objects.h"
#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"
#include "migration/placement/named_target.h"

namespace scout::cluster {

/// What would become of a migration that also moves the VM's disks.
struct DiskForecast {
    MoveForecast move = {};  ///< its verdict also covers the issues of `plan`
    DiskPlan plan = {};      ///< also has the issues of the nodes' storage
    /// In the order of the plan's disks, or those of the open move. Empty without a target.
    std::vector<disk_move::Disk> disks = {};
    std::string target = {};
    std::string hostname = {};  ///< the target's label kubernetes.io/hostname
    std::optional<Forecast> time = std::nullopt;
    std::optional<disk_move::Phase> open = std::nullopt;  ///< of a move that would be continued
    std::vector<std::string> requested = {};  ///< the nodes that the request allows; empty for any
};

/// Null unless the VM has the annotation of a disk move. `vm` is NAMESPACE/NAME.
[[nodiscard]] const Excerpt* vm_with_disk_move(const Objects& objects, std::string_view vm);

/// Chooses one target, because the new claims are created for it. The request names a namespace,
/// and the objects should have `disk_parts`. Errors: as forecast_move(). Pure.
[[nodiscard]] Result<DiskForecast> forecast_disk_move(const Objects& objects,
                                                      const migration::MoveRequest& request,
                                                      std::string_view storage_class,
                                                      const migration::CpuMap* map);

}  // namespace scout::cluster
