// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "cli/drain/live_cluster.h"
#include "cli/session/session.h"
#include "drain/disks/request.h"

namespace scout::cli {

struct DiskRun {
    drain::disks::Request request;
    bool cancels = false;
    std::chrono::seconds expected{0};         ///< of the copy; 0 if it is not known
    boost::json::value answer = {};           ///< the JSON object to which the result is added
    std::vector<std::string> requested = {};  ///< the nodes that the user allows; empty for any
};

/// Drives one disk move to its end, and shows its progress and its result. The first SIGINT,
/// SIGTERM or SIGHUP cancels the move. Returns the exit code.
[[nodiscard]] int run_disk_move(Session& session, LiveCluster& cluster, DiskRun run);

}  // namespace scout::cli
