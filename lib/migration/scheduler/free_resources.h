// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "migration/scheduler/cluster.h"
#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {

/// What the node's pods request of a resource. Each pod takes one of "pods".
[[nodiscard]] std::int64_t requested_amount(const NodeUse& use, std::string_view resource);

/// Allocatable minus requested; negative on an overcommitted node. Unknown allocatable counts as 0.
[[nodiscard]] std::int64_t free_amount(const PlacedNode& node, std::string_view resource);

/// free_amount() of each allocatable resource.
[[nodiscard]] Resources free_resources(const PlacedNode& node);

}  // namespace scout::migration::scheduling
