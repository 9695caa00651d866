// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "agent/evacuation/evacuations.h"
#include "simulation/programs/memory_state_files.h"
#include "simulation/programs/program.h"
#include "simulation/programs/rpc_network.h"
#include "simulation/trace.h"

namespace scout::simulation {

struct NodeModel;

/// A node's agent, named "agent-NODE": the real Protection and Reporter.
class SimulatedAgent final : public Program {
public:
    struct Parts {
        Scheduler& scheduler;
        Trace& trace;
        RpcNetwork& network;
        NodeModel& node;
    };
    SimulatedAgent(Parts parts, agent::Evacuations::Options options, std::uint64_t seed);
    ~SimulatedAgent() override { kill(); }
    SimulatedAgent(const SimulatedAgent&) = delete;
    SimulatedAgent& operator=(const SimulatedAgent&) = delete;
    SimulatedAgent(SimulatedAgent&&) = delete;
    SimulatedAgent& operator=(SimulatedAgent&&) = delete;

    /// Null unless it runs.
    [[nodiscard]] agent::Evacuations* evacuations() const;

private:
    class Daemon;

    std::unique_ptr<Instance> launch(Process& process, Random random, bool takes_over) override;

    Parts parts_;
    agent::Evacuations::Options options_;
    StateDisk disk_;
};

}  // namespace scout::simulation
