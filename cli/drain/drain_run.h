// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/drain/drain_output.h"
#include "cli/drain/live_cluster.h"
#include "drain/task.h"
#include "migration/cpu/cpu_map.h"

namespace scout::cli {

/// The argument of --exec.
struct UpgradeCommand {
    std::string text;
    bool writes_to_stderr = false;
};

/// Carries out the controller's operations until it exits. Returns the exit code. `map` may be
/// null.
[[nodiscard]] int run_drain(LiveCluster& cluster, DrainOutput& output, drain::Task task,
                            const UpgradeCommand& command, const migration::CpuMap* map);

}  // namespace scout::cli
