// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/drain/live_cluster.h"
#include "drain/disks/request.h"
#include "drain/plan.h"

namespace scout::cli {

/// What a run is about to change. VMs are named NAMESPACE/NAME.
struct Changes {
    std::vector<std::string> nodes;
    drain::Names migrated = {};
    drain::Names stopped = {};
    drain::Names started = {};
    drain::Names evicted = {};  ///< pods
    drain::Names disks_moved = {};
};

/// Errors: refused, with every right that the user lacks; those of the API server.
[[nodiscard]] Status check_rights(LiveCluster& cluster, const Changes& changes);

/// Tries the writes of a new disk move as server-side dry runs, which pass through quotas and
/// webhooks. Errors: refused, unavailable.
[[nodiscard]] Status check_admission(LiveCluster& cluster, const drain::disks::Request& request);

}  // namespace scout::cli
