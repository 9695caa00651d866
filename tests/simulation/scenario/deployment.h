// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "simulation/api/server.h"
#include "simulation/model/cluster_model.h"
#include "simulation/programs/rpc_network.h"
#include "simulation/programs/simulated_agent.h"
#include "simulation/programs/simulated_replica.h"
#include "simulation/scenario/scenario.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// A cluster with an agent on each node and two replicas. It adds what they do to the trace.
class Deployment {
public:
    Deployment(Scheduler& scheduler, Trace& trace, const Scenario& scenario);

    [[nodiscard]] ClusterModel& model() { return model_; }
    [[nodiscard]] ApiServer& api() { return api_; }
    [[nodiscard]] RpcNetwork& network() { return network_; }
    [[nodiscard]] SimulatedAgent& agent(const std::string& node) { return agents_.at(node); }
    /// Begins a fault, and returns what ends it.
    [[nodiscard]] std::function<void()> inject(const Step& step, const std::string& node);
    /// Marks, policies, unfinished migrations and exclusions from the Plugin.
    [[nodiscard]] std::vector<std::string> leftovers() const;

private:
    [[nodiscard]] SimulatedReplica& replica(bool leader);
    [[nodiscard]] std::function<void()> partition(const std::vector<std::string>& from_api,
                                                  const std::vector<std::string>& from_rpc,
                                                  bool reset);
    void install(const Scenario& scenario);
    [[nodiscard]] std::function<void()> kill_all();
    void stall_watches(const Step& step);
    void trace_change(const ApiChange& change);
    void trace_exclusions(const ApiChange& plugin);
    void trace_request(const std::string& client, const kube::HttpRequest& request);
    void trace_reply(const ApiRequest& request, const ApiReply& reply);
    void trace_message(const std::string& node, const agent::Message& message);

    Trace& trace_;
    std::string lease_holder_;
    std::set<std::string, std::less<>> excluded_;
    std::map<std::string, unsigned> api_partitions_;  ///< how many faults cut each replica off
    ApiServer api_;
    ClusterModel model_;
    RpcNetwork network_;
    SimulatedReplica first_;
    SimulatedReplica second_;
    std::map<std::string, SimulatedAgent> agents_;  ///< by node
};

}  // namespace scout::simulation
