// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/rpc_link.h"

#include <algorithm>
#include <deque>

#include <boost/asio/post.hpp>

#include "agent/report/report_messages.h"
#include "base/async/timer.h"
#include "simulation/programs/rpc_port.h"

namespace scout::simulation {
namespace {

/// As in wire/grpc/credentials.cpp.
constexpr Duration first_redial{500};
constexpr Duration last_redial{10'000};

class RpcStream final : public agent::ReportStream {
public:
    RpcStream(Process& process, RpcNetwork& network, std::string node,
              RpcNetwork::Connection connection)
        : process_(process),
          network_(network),
          node_(std::move(node)),
          connection_(std::move(connection)),
          arrived_(process.loop()) {
        arrived_.expires_at(SteadyTime::max());
        connection_->ends[RpcConnection::client].receive = [this](Result<std::string> content) {
            inbox_.push_back(std::move(content));
            arrived_.cancel();
        };
    }
    ~RpcStream() override {
        network_.send(connection_, RpcConnection::client, fail(Errc::cancelled, "Socket closed"));
    }
    RpcStream(const RpcStream&) = delete;
    RpcStream& operator=(const RpcStream&) = delete;
    RpcStream(RpcStream&&) = delete;
    RpcStream& operator=(RpcStream&&) = delete;

    Task<Status> send(agent::Message message) override {
        if (!process_.alive() || !connection_->ends[RpcConnection::client].receive) {
            co_return fail(Errc::unavailable, "Socket closed");
        }
        if (network_.on_agent_message) {
            network_.on_agent_message(node_, message);
        }
        network_.send_message(connection_, RpcConnection::client, agent::to_wire(message));
        co_return Status{};
    }

    Task<Result<agent::Request>> receive() override {
        // As with gRPC, the agent's other work runs between two messages.
        if (inbox_.empty()) {
            co_await arrived_.wait();
        } else {
            co_await asio::post(process_.loop(), asio::use_awaitable);
        }
        auto request = take();
        if (request && process_.alive() && network_.on_leader_message) {
            network_.on_leader_message(node_, *request);
        }
        co_return request;
    }

private:
    Result<agent::Request> take() {
        if (inbox_.empty()) {
            return fail(Errc::cancelled, "the stream was cancelled");
        }
        const auto content = std::move(inbox_.front());
        inbox_.pop_front();
        if (!content) {
            return fail(content.error());
        }
        virt_scout::v1::AggregatorMessage message;
        return message.ParseFromString(*content) ? agent::from_wire(message)
                                                 : fail(Errc::internal, "the message is malformed");
    }

    Process& process_;
    RpcNetwork& network_;
    std::string node_;
    RpcNetwork::Connection connection_;
    std::deque<Result<std::string>> inbox_;
    Timer arrived_;
};

}  // namespace

Result<std::unique_ptr<agent::ReportStream>> RpcLink::open() {
    if (port_.expired() && !redial_) {
        dial(first_redial);
    }
    const auto port = std::exchange(port_, {}).lock();
    if (!port || !process_.alive()) {
        return fail(Errc::unavailable, "Connection refused");
    }
    return std::make_unique<RpcStream>(process_, network_, node_,
                                       port->accept(process_.name(), node_));
}

void RpcLink::reconnect() {
    if (redial_) {
        dial(first_redial);
    }
}

void RpcLink::dial(Duration backoff) {
    cancel_redial();
    port_ = network_.dial();
    if (port_.expired()) {
        const auto delay = network_.random().between(backoff * 4 / 5, backoff * 6 / 5);
        redial_ = process_.scheduler().after(
            delay, [this, backoff] { dial(std::min(backoff * 8 / 5, last_redial)); });
    }
}

void RpcLink::cancel_redial() {
    if (const auto event = std::exchange(redial_, std::nullopt)) {
        process_.scheduler().cancel(*event);
    }
}

}  // namespace scout::simulation
