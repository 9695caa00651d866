// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "migration/scheduler/findings.h"
#include "migration/scheduler/pod_affinity.h"
#include "migration/scheduler/topologies.h"
#include "migration/scheduler/topology_spread.h"
#include "migration/scheduler/volumes.h"
#include "rehearsal/model/state.h"

namespace scout::rehearsal {

/// The scheduler's filters that depend on other pods. Valid until the state changes.
class PodChecks {
public:
    PodChecks(const State& state, std::size_t workload);

    [[nodiscard]] scheduling::Findings check(std::size_t node);
    /// The result of all filters.
    [[nodiscard]] Fit fit(std::size_t node);
    /// The same for a node that the workload's Ranking accepts, which covers resources and ports.
    [[nodiscard]] Fit fit_of_ranked(std::size_t node);
    /// Affinity and spread give the same result for nodes that are in the same ones of these.
    void add_domains(std::vector<scheduling::Domain>& out) const;

private:
    void check_unranked(std::size_t node, scheduling::Findings& out);

    const State& state_;
    const Workload& workload_;
    scheduling::PodAffinity affinity_;
    scheduling::TopologySpread spread_;
    std::optional<scheduling::PodVolumes> volumes_;
};

}  // namespace scout::rehearsal
