// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "migration/cpu_map.h"
#include "preflight/rules/arrival.h"

namespace scout::preflight {

/// Which nodes take each VM, by the engine of `where`; then those that have not failed are packed
/// into them. Answers the node of each; empty: none. Unless `names`, findings tell no names, labels
/// or taints of the target. `map` may be null.
[[nodiscard]] std::vector<std::string> judge_nodes(std::vector<Arrival>& vms,
                                                   const Snapshot& offered, const Snapshot& target,
                                                   const migration::CpuMap* map, bool names);

}  // namespace scout::preflight
