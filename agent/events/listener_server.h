// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include "base/async/offload.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "migration/events/domain_event.h"
#include "migration/events/listener_health.h"

namespace scout::agent {

/// Serves one virt-scout-listener at a time. The listener reads tenants' sockets, so it is not
/// trusted: its packets are checked and paced, and none of its failures affects the agent's
/// readiness. Loop thread.
class ListenerServer {
public:
    struct Parts {
        asio::any_io_executor loop;
        const Clock& clock;
        BlockingPool& pool;
        prometheus::Registry& registry;
        std::string socket;
        std::filesystem::path pods_dir;
        std::function<void(migration::DomainEvent)> on_event;
        std::function<void(migration::ListenerHealth)> on_health;
    };
    explicit ListenerServer(Parts parts);

    /// Runs until it is cancelled.
    [[nodiscard]] Task<> run();

private:
    [[nodiscard]] Task<Error> serve();
    [[nodiscard]] Task<> receive();
    [[nodiscard]] Task<> offer_sockets();
    [[nodiscard]] Status take(std::string_view packet);
    void publish_health();

    Parts parts_;
    prometheus::Gauge& connected_;
    prometheus::Family<prometheus::Gauge>& sockets_;
    prometheus::Counter& gaps_;
    asio::posix::stream_descriptor listener_;
    SteadyTime last_packet_;
    bool pods_readable_ = true;
    migration::ListenerHealth received_;
    migration::ListenerHealth published_;
};

}  // namespace scout::agent
