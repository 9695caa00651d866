// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "drain/run/run_state.h"

namespace scout::drain {

/// Measures the steps of an upgrade, and keeps them inside the maintenance window.
class StepTimer {
public:
    explicit StepTimer(RunState& run) : run_(&run) {}

    /// Whether a step that begins now is expected to end inside the window. If it is not, the
    /// window is over for this run.
    bool admit(std::size_t nodes, std::chrono::seconds forecast);
    /// The nodes are about to be cordoned.
    void begin(const std::vector<std::string>& nodes, std::chrono::seconds forecast);
    /// Call it after each change of the records. It adds a finished step to the progress.
    void measure();

    /// Ends the run once the window is over, and says which nodes are left.
    void end_run();

private:
    struct OpenStep {
        std::vector<std::string> nodes;
        std::chrono::seconds forecast;
        SteadyTime begun_at;
        std::optional<SteadyTime> drained_at = std::nullopt;
    };

    [[nodiscard]] std::chrono::seconds time_left() const;

    RunState* run_;
    std::optional<OpenStep> step_;
    std::optional<SteadyTime> ended_at_;  ///< the previous step of this run
    bool has_worked_ = false;             ///< a node has been open in this run
    std::string shortfall_;               ///< why the next step does not fit
};

}  // namespace scout::drain
