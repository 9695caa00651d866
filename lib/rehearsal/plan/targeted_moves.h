// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

#include "rehearsal/model/model.h"
#include "rehearsal/plan/drain_plan.h"

namespace scout::rehearsal {

/// Targets for all these VMs of the node, in an order in which each migration passes every rule
/// before the node's other pods are evicted. Empty if the search finds none; some may still exist.
[[nodiscard]] std::vector<TargetedMove> targeted_moves(const Model& model, std::size_t node,
                                                       const std::vector<std::size_t>& vms);

}  // namespace scout::rehearsal
