// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "simulation/scenario/properties.h"
#include "simulation/scenario/scenario.h"

namespace scout::simulation {

/// How often each event and each action happened, by name. Also "steps", "excused" and "avoided".
using Coverage = std::map<std::string, std::uint64_t>;

struct Outcome {
    std::optional<Violation> violation;
    std::uint64_t digest = 0;
    Coverage coverage;
    std::string trace;  ///< with the programs' logs; empty unless requested
};

/// Runs a scenario until its end or its first violation.
[[nodiscard]] Outcome play(const Scenario& scenario, bool with_trace = false);

}  // namespace scout::simulation
