// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>

#include "aggregator/agents/agent_streams.h"
#include "aggregator/runtime/stream_sink.h"
#include "simulation/process.h"
#include "simulation/programs/rpc_network.h"

namespace scout::simulation {

/// The leader's open port for agents, in place of ReportsService.
class RpcPort final : public aggregator::SessionSink, public std::enable_shared_from_this<RpcPort> {
public:
    RpcPort(Process& process, RpcNetwork& network, aggregator::Registry& registry,
            aggregator::EvacuationDesk& desk, aggregator::LauncherStandings& standings)
        : process_(process),
          network_(network),
          streams_(registry, *this, nullptr, &desk, &standings) {}

    [[nodiscard]] RpcNetwork::Connection accept(const std::string& agent, const std::string& node);
    void tick() { streams_.tick(process_.scheduler().now()); }
    /// Call it before the port is destroyed.
    void close();

    [[nodiscard]] bool has_room(aggregator::SessionId session) const override {
        return sessions_.contains(session);
    }
    void send(aggregator::SessionId session,
              const virt_scout::v1::AggregatorMessage& message) override;
    void end(aggregator::SessionId session, const Error& why) override;

private:
    void receive(aggregator::SessionId session, const Result<std::string>& content);

    Process& process_;
    RpcNetwork& network_;
    std::map<aggregator::SessionId, RpcNetwork::Connection> sessions_;
    aggregator::AgentStreams streams_;
};

}  // namespace scout::simulation
