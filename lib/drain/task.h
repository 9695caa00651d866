// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "drain/plan.h"
#include "drain/progress.h"
#include "drain/settings.h"

namespace scout::drain {

enum class Mode : std::uint8_t { drain, upgrade, undrain };

/// What a command line asks for.
struct Task {
    Mode mode = Mode::drain;
    std::string upgrade = {};  ///< the same for the same selector and command; empty in other modes
    std::vector<std::string> nodes = {};  ///< sorted
    Request request = {};
    Settings settings = {};
    bool records_stops = false;  ///< Request::accepted_stops binds later runs
    bool is_continued = false;   ///< an earlier run has begun this upgrade
};

/// Completes the task from what earlier runs have recorded. Errors: as read_progress(), and
/// invalid for a window without a time for the nodes.
[[nodiscard]] Result<Progress> resume(Task& task, const cluster::Objects& objects);

/// Sets the request's nodes to those that the upgrade has still to drain. Nodes that are cordoned
/// already form the first step.
void set_remaining_nodes(const Progress& progress, const cluster::Objects& objects,
                         Request& request);

/// Limits the task to the stops that the user has seen in the plan.
void accept(Task& task, const Plan& plan);

}  // namespace scout::drain
