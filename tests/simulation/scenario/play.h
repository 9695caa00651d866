// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "simulation/scenario/properties.h"
#include "simulation/scenario/scenario.h"

namespace scout::simulation {

/// How often each event and each action happened, by name. Also "steps", and "worse_than_stock" for
/// the killed guests that stock KubeVirt spares.
using Coverage = std::map<std::string, std::uint64_t>;

struct Outcome {
    std::optional<Violation> violation;
    std::uint64_t digest = 0;
    Coverage coverage;
    std::string trace;  ///< with the programs' logs; empty unless requested
};

/// Runs a scenario to its end. If a guest is killed, it plays the scenario on stock KubeVirt too.
[[nodiscard]] Outcome play(const Scenario& scenario, bool with_trace = false);

}  // namespace scout::simulation
