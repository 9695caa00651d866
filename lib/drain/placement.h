// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <limits>
#include <vector>

#include "rehearsal/model/state.h"

namespace scout::drain {

struct Placed {
    std::size_t vm = 0;  ///< a workload
    rehearsal::Candidate target;
};

/// How poor a target is for a workload; 0 is best, and a negative value excludes the node.
using Penalty = std::function<int(std::size_t vm, std::size_t node)>;

/// Limits the searches that end without the best placement. Each of those takes the longest time.
struct SearchBudget {
    std::size_t long_searches = std::numeric_limits<std::size_t>::max();
};

/// Moves as many of the VMs as the search can fit, and returns them in an order in which each
/// passes every rule. It prefers certain targets, then low penalties, then the scheduler's scores.
/// Once the budget is spent, each VM takes its best target in turn.
[[nodiscard]] std::vector<Placed> place_vms(rehearsal::State& state, std::vector<std::size_t> vms,
                                            const Penalty& penalty, SearchBudget& budget);

}  // namespace scout::drain
