// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "simulation/programs/program.h"
#include "simulation/programs/rpc_network.h"

namespace scout::simulation {

class ApiServer;

/// An aggregator replica: the real ClusterCore, Mover, LauncherStandings and AgentStreams. Its
/// Lease is in the namespace virt-scout, and its identity there is "NAME_NUMBER".
class SimulatedReplica final : public Program {
public:
    struct Parts {
        Scheduler& scheduler;
        RpcNetwork& network;
        ApiServer& api;
    };
    SimulatedReplica(Parts parts, std::string name, std::uint64_t seed);
    ~SimulatedReplica() override { kill(); }
    SimulatedReplica(const SimulatedReplica&) = delete;
    SimulatedReplica& operator=(const SimulatedReplica&) = delete;
    SimulatedReplica(SimulatedReplica&&) = delete;
    SimulatedReplica& operator=(SimulatedReplica&&) = delete;

    /// In its own opinion.
    [[nodiscard]] bool leads() const;

private:
    class Daemon;

    std::unique_ptr<Instance> launch(Process& process, Random random, bool takes_over) override;

    Parts parts_;
};

/// Creates what the replicas read of an installation: their ClusterRole, the webhook for the
/// preStop hook, and a ScoutConfig.
void install_scout(ApiServer& api, const std::string& escalation = "none",
                   const std::string& plugin = "always", const std::string& mode = "act");

}  // namespace scout::simulation
