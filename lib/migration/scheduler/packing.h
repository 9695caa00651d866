// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "migration/scheduler/cluster.h"

/// Many VMs into the free room of nodes. Pure; any thread; nothing here fails.
namespace scout::migration {

struct PackingNode {
    scheduling::Resources free;
    /// The domain that it is in, for each topology; below 0: in none.
    std::vector<int> domains;
};

/// Another VM with which no domain of a topology is shared. Each of the two names the other.
struct Apart {
    std::uint32_t other = 0;
    std::uint32_t topology = 0;
};

struct PackingVm {
    scheduling::Resources requests;
    std::vector<std::size_t> nodes;  ///< that could take it if it came alone
    std::vector<Apart> apart;
};

struct Packing {
    std::vector<std::optional<std::size_t>> nodes;  ///< of each VM; none: it is left over
    bool best = true;       ///< no placement leaves fewer over; else the search was cut short
    bool too_many = false;  ///< it is certain that no placement takes all that have nodes
};

/// Places as many as can be: four greedy passes, then branch and bound for some hundred
/// milliseconds' worth of steps, which is enough to try all for 8 VMs on 4 nodes. Recurses as deep
/// as there are VMs.
[[nodiscard]] Packing pack(const std::vector<PackingVm>& vms,
                           const std::vector<PackingNode>& nodes);

struct TimedMove {
    std::string node;                      ///< that it leaves
    std::chrono::milliseconds alone{0};    ///< with the path to itself
    std::chrono::milliseconds on_wire{0};  ///< the part of that for which it fills the path
};

/// Until all have moved, with so many at once out of a node and in all (at least
/// one is assumed), over one path that they share.
[[nodiscard]] std::chrono::milliseconds time_of_all(const std::vector<TimedMove>& moves,
                                                    unsigned per_node, unsigned in_all);

}  // namespace scout::migration
