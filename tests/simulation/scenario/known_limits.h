// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "simulation/scenario/properties.h"
#include "simulation/scenario/scenario.h"

namespace scout::simulation {

/// The combinations of faults that the product is known not to survive; README.md lists them.
/// They violate a property like any other failure, so random scenarios steer around them.
class KnownLimits {
public:
    KnownLimits(const Properties& history, const Scenario& scenario)
        : history_(history),
          plugins_(scenario.cluster.plugins),
          short_evictions_(scenario.faults.eviction_grace < Phase{}.eviction_grace) {}

    /// Whether the fault must not begin.
    [[nodiscard]] bool forbids(const Outages::Fault& fault) const;
    /// Whether the fault of the node's agent must end now.
    [[nodiscard]] bool needs_agent(const std::string& node, Duration now) const;

private:
    [[nodiscard]] bool leader_can_stand_in(const Properties::Stop& stop, Duration agent_lost) const;

    const Properties& history_;
    bool plugins_;
    bool short_evictions_;  ///< only an agent knows their grace period
};

}  // namespace scout::simulation
