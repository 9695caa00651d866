// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "drain/settings.h"
#include "tests/drain/scenario.h"

namespace scout::drain::simulation {

struct Report {
    Names harms;
    /// How often each thing happened: "kills", "losses", "completed", "stopped" and "refused".
    std::map<std::string, int> counts;
    std::string trace;
};

/// Runs `drain --all --stop-unmovable`, and repeats it after each kill and after a few failures.
[[nodiscard]] Report simulate(const Scenario& scenario);

}  // namespace scout::drain::simulation
