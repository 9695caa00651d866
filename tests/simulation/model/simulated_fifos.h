// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "agent/evacuation/stop_hook_fifos.h"
#include "base/async/timer.h"
#include "simulation/model/node_model.h"
#include "simulation/process.h"

namespace scout::simulation {

/// One agent's access to the FIFOs of its node's preStop hooks.
class SimulatedFifos final : public agent::StopHookFifos {
public:
    SimulatedFifos(Process& process, NodeModel& node);

    void watch(const std::vector<std::string>& pods) override { watched_ = pods; }
    [[nodiscard]] Task<bool> wait(Duration limit) override;
    [[nodiscard]] Task<agent::StopHookScan> open(std::vector<std::string> pods) override;

private:
    void on_change(const std::string& pod_uid);
    bool write(KubeletPod& pod, std::string_view line);

    Process& process_;
    NodeModel& node_;
    std::vector<std::string> watched_;
    bool changed_ = false;
    Timer timer_;
    hypervisor::Subscription folder_watch_;
};

}  // namespace scout::simulation
