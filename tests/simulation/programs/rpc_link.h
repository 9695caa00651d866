// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "agent/report/aggregator_link.h"
#include "simulation/process.h"
#include "simulation/programs/rpc_network.h"

namespace scout::simulation {

/// An agent's gRPC channel. After a refused connection it dials again with a back-off of its own,
/// and new streams fail until it has succeeded.
class RpcLink final : public agent::AggregatorLink {
public:
    RpcLink(Process& process, RpcNetwork& network, std::string node)
        : process_(process), network_(network), node_(std::move(node)) {}
    ~RpcLink() override { cancel_redial(); }
    RpcLink(const RpcLink&) = delete;
    RpcLink& operator=(const RpcLink&) = delete;
    RpcLink(RpcLink&&) = delete;
    RpcLink& operator=(RpcLink&&) = delete;

    [[nodiscard]] Result<std::unique_ptr<agent::ReportStream>> open() override;
    void reconnect() override;

private:
    void dial(Duration backoff);
    void cancel_redial();

    Process& process_;
    RpcNetwork& network_;
    std::string node_;
    std::weak_ptr<RpcPort> port_;
    std::optional<Scheduler::EventId> redial_;
};

}  // namespace scout::simulation
