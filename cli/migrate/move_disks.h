// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <boost/json/value.hpp>

#include "cli/drain/live_cluster.h"
#include "cli/session/session.h"
#include "cluster/migrate/disk_forecast.h"

/// Begins, continues or cancels the disk move of one VM. Each function returns the exit code.
namespace scout::cli {

struct DiskOptions {
    bool dry_run = false;
    bool force = false;
    std::chrono::milliseconds timeout{0};  ///< 0 for none
    std::string keep = {};                 ///< "old", "new" or empty
};

[[nodiscard]] int move_disks(Session& session, cluster::DiskForecast forecast,
                             const DiskOptions& options);

/// None if scoutctl has no open move of this VirtualMachine. The result is added to `answer`.
[[nodiscard]] std::optional<int> cancel_disk_move(Session& session, LiveCluster& cluster,
                                                  const boost::json::value& vm,
                                                  boost::json::value answer);

}  // namespace scout::cli
