// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "drain/record.h"
#include "drain/run/loss_watch.h"
#include "drain/run/run_state.h"

namespace scout::drain {

/// Starts the VMs that a drain has stopped. A VM stays in its record until it runs.
class VmStarter {
public:
    VmStarter(RunState& run, LossWatch& losses) : run_(&run), losses_(&losses) {}

    /// Empty once each of the node's VMs runs, needs no start, or was refused one.
    [[nodiscard]] Next next(const std::string& node);
    /// Names the VMs whose start the run has awaited in vain.
    void report_left();

private:
    enum class Need : std::uint8_t { time, start, none_running, none_gone };
    struct Start {
        std::string node;
        bool is_requested = false;
        int conflicts = 0;
        SteadyTime retry_at = {};
        std::string error = {};  ///< KubeVirt has refused it for good
    };

    [[nodiscard]] Need need_of(const StoppedVm& vm, const Start& start) const;
    [[nodiscard]] Decision request(const std::string& vm, Start& start);
    void finish(const std::string& node, const std::string& vm, bool runs);

    RunState* run_;
    LossWatch* losses_;
    std::map<std::string, Start> starts_;  ///< by VM
};

}  // namespace scout::drain
