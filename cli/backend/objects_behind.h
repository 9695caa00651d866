// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/backend/cluster_fleet.h"
#include "fleet/dump_fleet.h"

namespace scout::cli {

/// The objects that the fleet has read. Null if an aggregator answered without them.
[[nodiscard]] inline fleet::DumpFleet* objects_behind(fleet::Fleet& source) {
    if (auto* both = dynamic_cast<ClusterFleet*>(&source)) {
        return both->objects() ? both->objects()->get() : nullptr;
    }
    return dynamic_cast<fleet::DumpFleet*>(&source);
}

}  // namespace scout::cli
