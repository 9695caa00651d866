// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/rpc_network.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace scout::simulation {
namespace {

/// TCP_USER_TIMEOUT, which both ends set to gRPC's keepalive timeout.
constexpr std::chrono::seconds unacknowledged_timeout{20};

void hand_to(RpcConnection::End& end, Result<std::string> content) {
    const auto receive = content ? end.receive : std::exchange(end.receive, nullptr);
    if (receive) {
        receive(std::move(content));
    }
}

}  // namespace

std::shared_ptr<RpcPort> RpcNetwork::dial() {
    std::vector<std::shared_ptr<RpcPort>> ports;
    for (const auto& [name, port] : endpoints) {
        if (reaches_standby || !port.expired()) {
            ports.push_back(port.lock());
        }
    }
    return ports.empty() ? nullptr : ports[random_.below(ports.size())];
}

RpcNetwork::Connection RpcNetwork::connect(std::string agent, std::string replica) {
    auto connection = connections_.emplace_back(std::make_shared<RpcConnection>());
    connection->id = connections_.size();
    connection->ends[RpcConnection::client].program = std::move(agent);
    connection->ends[RpcConnection::server].program = std::move(replica);
    return connection;
}

void RpcNetwork::send(const Connection& connection, RpcConnection::Side from,
                      Result<std::string> content) {
    auto& end = connection->ends.at(from);
    if (!end.receive) {
        return;
    }
    if (!content) {
        end.receive = nullptr;
        trace_.comment(end.program, "closed a stream: " + content.error().message);
    }
    const auto due =
        scheduler_.now() + random_.between(Duration{1}, std::max(max_delay, Duration{1}));
    end.sent.push_back({.number = ++last_packet_, .due = due, .content = std::move(content)});
    scheduler_.at(due, [this, connection, from] { deliver(connection, from); });
}

void RpcNetwork::deliver(const Connection& connection, RpcConnection::Side from) {
    auto& sender = connection->ends.at(from);
    auto& receiver = connection->ends.at(1U - from);
    while (!sender.sent.empty() && sender.sent.front().due <= scheduler_.now()) {
        if (partitioned_.contains(sender.program) || partitioned_.contains(receiver.program)) {
            scheduler_.after(unacknowledged_timeout,
                             [this, connection, from, packet = sender.sent.front().number] {
                                 time_out(connection, from, packet);
                             });
            return;
        }
        auto content = std::move(sender.sent.front().content);
        sender.sent.pop_front();
        hand_to(receiver, std::move(content));
    }
}

void RpcNetwork::time_out(const Connection& connection, RpcConnection::Side from,
                          std::uint64_t packet) {
    auto& end = connection->ends.at(from);
    if (!end.sent.empty() && end.sent.front().number == packet) {
        end.sent.clear();
        // The peer learns of it when the partition heals.
        end.sent.push_back({.number = ++last_packet_,
                            .content = fail(Errc::unavailable, "Connection reset by peer")});
        hand_to(end, fail(Errc::unavailable, "Connection timed out"));
    }
}

std::vector<RpcNetwork::Connection> RpcNetwork::connections_of(const std::string& program) const {
    std::vector<Connection> found;
    std::ranges::copy_if(connections_, std::back_inserter(found), [&program](const auto& each) {
        return each->ends[0].program == program || each->ends[1].program == program;
    });
    return found;
}

void RpcNetwork::set_partitioned(const std::string& program, bool partitioned) {
    if (partitioned) {
        partitioned_.insert(program);
        return;
    }
    partitioned_.erase(program);
    for (const auto& connection : connections_of(program)) {
        deliver(connection, RpcConnection::client);
        deliver(connection, RpcConnection::server);
    }
}

void RpcNetwork::reset(const std::string& program) {
    for (const auto& connection : connections_of(program)) {
        for (auto& end : connection->ends) {
            end.sent.clear();
            hand_to(end, fail(Errc::unavailable, "Connection reset by peer"));
        }
    }
}

}  // namespace scout::simulation
