// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "base/clock.h"
#include "cli/output/style.h"
#include "cluster/diagnosis/migration_activity.h"
#include "cluster/guard/disk_state.h"

/// The tables and the JSON of `scoutctl migrations`.
namespace scout::cli {

struct ActivityReport {
    cluster::MigrationActivity activity;
    WallTime at;
    std::string scope;           ///< " in namespace shop"; empty without a filter
    bool all_migrations = true;  ///< no migration in the scope can be missing
    bool all_vms = true;         ///< no VM on a drained node can be missing
    /// The VMs whose disks are not settled, by NAMESPACE/NAME. A watch does not read them.
    std::map<std::string, cluster::DiskComparison> disk_moves = {};
};

[[nodiscard]] boost::json::object migration_row_json(const cluster::MigrationRow& row);
[[nodiscard]] boost::json::object drain_row_json(const cluster::DrainRow& row, bool all_vms);
[[nodiscard]] boost::json::value activity_json(const ActivityReport& report);

/// One line each, not yet escaped.
[[nodiscard]] std::string migration_row_text(const cluster::MigrationRow& row, WallTime now);
[[nodiscard]] std::string migration_progress_text(const cluster::MigrationRow& row, WallTime now);
[[nodiscard]] std::string drain_row_text(const cluster::DrainRow& row, bool all_vms);
[[nodiscard]] std::string activity_headline(const ActivityReport& report);

[[nodiscard]] std::string activity_tables(const ActivityReport& report, const TableStyle& style);

}  // namespace scout::cli
