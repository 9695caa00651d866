// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "drain/settings.h"
#include "tests/drain/scenario.h"

namespace scout::drain::simulation {

/// One process of scoutctl.
struct RunReport {
    int exit_code = 0;  ///< negative if it was killed, or its plan was refused
    std::string reason = {};
    int nodes = 0;         ///< that have returned to service
    int seconds_left = 0;  ///< of its window
    std::vector<int> estimates = {};
};

struct Report {
    Names harms;
    /// How often each thing happened: "kills", "losses", "windows", "completed", "stopped" and
    /// "refused".
    std::map<std::string, int> counts;
    std::string trace;
    std::vector<RunReport> runs;
};

/// Runs `drain --all --stop-unmovable`, and repeats it after each kill and after a few failures.
/// It also repeats it in the next window, which is twice as long if no node fitted.
[[nodiscard]] Report simulate(const Scenario& scenario);

}  // namespace scout::drain::simulation
