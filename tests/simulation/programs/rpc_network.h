// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "agent/state/messages.h"
#include "base/result.h"
#include "simulation/scheduler.h"
#include "simulation/trace.h"

namespace scout::simulation {

class RpcPort;

/// An ordered stream between an agent and a replica.
struct RpcConnection {
    struct Packet {
        std::uint64_t number = 0;
        SteadyTime due;
        Result<std::string> content;  ///< a serialized message, or the end of the stream
    };
    struct End {
        std::string program;
        std::function<void(Result<std::string>)> receive;  ///< empty once this end is closed
        std::deque<Packet> sent;                           ///< and not yet delivered
    };
    enum Side : std::uint8_t { client, server };

    std::uint64_t id = 0;
    std::array<End, 2> ends;
};

/// Carries, delays and breaks the agents' streams. It must outlive the programs.
class RpcNetwork {
public:
    using Connection = std::shared_ptr<RpcConnection>;

    RpcNetwork(Scheduler& scheduler, Trace& trace, std::uint64_t seed)
        : scheduler_(scheduler), trace_(trace), random_(seed) {}

    Duration max_delay{3};
    /// As with the real Service, a connection may go to the standby, which refuses it.
    bool reaches_standby = true;
    std::function<void(const std::string& node, const agent::Message&)> on_agent_message;
    /// Called just before the agent handles the message.
    std::function<void(const std::string& node, const agent::Request&)> on_leader_message;

    /// Holds all packets from and to a Program until the partition heals. A sender gives up its
    /// stream after 20 s.
    void set_partitioned(const std::string& program, bool partitioned);
    /// Breaks a Program's streams at both ends, and drops the packets in flight.
    void reset(const std::string& program);

    /// The Service's endpoints: the ready replicas by name. A standby has no port.
    std::map<std::string, std::weak_ptr<RpcPort>> endpoints;
    /// Null if the connection is refused.
    [[nodiscard]] std::shared_ptr<RpcPort> dial();
    [[nodiscard]] Connection connect(std::string agent, std::string replica);
    /// An error closes the sender's end.
    void send(const Connection& connection, RpcConnection::Side from, Result<std::string> content);

    /// Serializes a message, and adds it to the trace.
    template <class Proto>
    void send_message(const Connection& connection, RpcConnection::Side from,
                      const Proto& message) {
        auto bytes = message.SerializeAsString();
        const auto& sender = connection->ends.at(from).program;
        if (trace_.keeps_text()) {
            trace_.comment(sender, "to " + connection->ends.at(1U - from).program + ": " +
                                       message.ShortDebugString());
        }
        trace_.note(sender, "sent " + std::to_string(std::hash<std::string>{}(bytes)));
        send(connection, from, std::move(bytes));
    }

    [[nodiscard]] Random& random() { return random_; }

private:
    void deliver(const Connection& connection, RpcConnection::Side from);
    void time_out(const Connection& connection, RpcConnection::Side from, std::uint64_t packet);
    [[nodiscard]] std::vector<Connection> connections_of(const std::string& program) const;

    Scheduler& scheduler_;
    Trace& trace_;
    Random random_;
    std::uint64_t last_packet_ = 0;
    std::set<std::string> partitioned_;
    std::vector<Connection> connections_;
};

}  // namespace scout::simulation
