// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "drain/plan.h"
#include "drain/run/node_drainer.h"
#include "drain/run/record_store.h"
#include "drain/run/run_state.h"
#include "drain/run/step_timer.h"

namespace scout::drain {

/// Chooses the next nodes of an upgrade, and opens them once the gates allow it.
class StepChooser {
public:
    StepChooser(RunState& run, RecordStore& store, NodeDrainer& drainer, StepTimer& timer)
        : run_(&run), store_(&store), drainer_(&drainer), timer_(&timer) {}

    /// Empty once a step is open, no node is left, or the window is over.
    [[nodiscard]] Next next();

private:
    void reorder();
    [[nodiscard]] std::vector<std::string> choose();
    [[nodiscard]] bool can_drain(const std::vector<std::string>& nodes);
    void report_blockers(const Step& step, bool is_next);
    void open(const std::vector<std::string>& nodes);

    RunState* run_;
    RecordStore* store_;
    NodeDrainer* drainer_;
    StepTimer* timer_;
    std::vector<std::string> next_step_;  ///< of the latest plan; empty if a new plan is due
    std::vector<std::string> checked_;    ///< nodes whose VMs can leave
    std::chrono::seconds forecast_{0};    ///< of their migrations
    std::optional<SteadyTime> blocked_at_;
    SteadyTime retry_at_ = {};
};

}  // namespace scout::drain
