// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "cli/output/style.h"
#include "cluster/migrate/disk_forecast.h"
#include "drain/disks/request.h"
#include "migration/events/migration_stats.h"

/// Shows the plan and the end of `migrate --move-disks`.
namespace scout::cli {

[[nodiscard]] boost::json::value disk_forecast_json(const cluster::DiskForecast& answer);
[[nodiscard]] std::string disk_forecast_text(const cluster::DiskForecast& answer,
                                             const TableStyle& style);

struct NextCommand {
    std::string purpose;
    std::string command;
};

struct DiskMoveEnd {
    drain::disks::Summary summary;
    std::chrono::seconds took{0};
    std::vector<std::string> migrations = {};  ///< that this run has seen copying
    std::vector<NextCommand> next = {};
    std::optional<migration::MigrationStats> stats = {};
};

[[nodiscard]] boost::json::value disk_end_json(const DiskMoveEnd& end);
/// Without a final newline.
[[nodiscard]] std::string disk_end_text(const DiskMoveEnd& end, const TableStyle& style);

}  // namespace scout::cli
