// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/rpc_port.h"

#include <utility>

namespace scout::simulation {

RpcNetwork::Connection RpcPort::accept(const std::string& agent, const std::string& node) {
    auto connection = network_.connect(agent, process_.name());
    const auto id = connection->id;
    sessions_.emplace(id, connection);
    streams_.open(id, {.proof = aggregator::Proof::token, .names = {node}},
                  process_.scheduler().now());
    connection->ends[RpcConnection::server].receive = [this, id](Result<std::string> content) {
        process_.post([weak = weak_from_this(), id, content = std::move(content)] {
            if (const auto port = weak.lock()) {
                port->receive(id, content);
            }
        });
    };
    return connection;
}

void RpcPort::receive(aggregator::SessionId session, const Result<std::string>& content) {
    virt_scout::v1::AgentMessage message;
    if (content && message.ParseFromString(*content)) {
        streams_.receive(session, message, process_.scheduler().now());
    } else {
        streams_.close(session, process_.scheduler().now());
        end(session, {.code = Errc::unavailable, .message = "the aggregator ended the stream"});
    }
}

void RpcPort::send(aggregator::SessionId session,
                   const virt_scout::v1::AggregatorMessage& message) {
    const auto found = sessions_.find(session);
    if (found == sessions_.end() || !process_.alive()) {
        return;
    }
    if (message.has_welcome()) {
        // Traces must not change with the version.
        auto welcome = message;
        welcome.mutable_welcome()->clear_aggregator_version();
        network_.send_message(found->second, RpcConnection::server, welcome);
    } else {
        network_.send_message(found->second, RpcConnection::server, message);
    }
}

void RpcPort::end(aggregator::SessionId session, const Error& why) {
    if (const auto ended = sessions_.extract(session)) {
        network_.send(ended.mapped(), RpcConnection::server, fail(why));
    }
}

void RpcPort::close() {
    streams_.end_all({.code = Errc::unavailable, .message = "Socket closed"});
}

}  // namespace scout::simulation
