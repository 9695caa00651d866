// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <vector>

#include "cluster/scheduler/vm_scheduling.h"
#include "migration/scheduler/packing.h"

namespace scout::preflight {

/// Of anti-affinity, for each VM: every one is held against every other VM.
inline constexpr std::size_t most_terms_together = 3;

/// A launcher that is to come, and the nodes that would take it alone, by their places.
struct Comer {
    const migration::scheduling::Pod* pod = nullptr;
    std::vector<std::size_t> nodes;
};

/// All of them into the free room of the nodes, with their anti-affinity among each
/// other. Pure.
[[nodiscard]] migration::Packing pack_together(const std::vector<Comer>& comers,
                                               const cluster::SchedulingView& view);

}  // namespace scout::preflight
