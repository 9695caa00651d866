// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "migration/cpu/cpu_map.h"
#include "preflight/rules/arrival.h"

namespace scout::preflight {

struct TargetTerms {
    std::string space;                       ///< Offer::target_space
    const migration::CpuMap* map = nullptr;  ///< may be null
    bool names = false;                      ///< findings may tell names, labels and taints
    std::function<bool()> given_up = [] { return false; };  ///< then the rest is not judged
};

/// Which nodes take each VM, by the engine of `where`; then those that have not failed are packed
/// into them. Answers the node of each; empty: none.
[[nodiscard]] std::vector<std::string> judge_nodes(std::vector<Arrival>& vms,
                                                   const Snapshot& offered, const Snapshot& target,
                                                   const TargetTerms& terms);

}  // namespace scout::preflight
