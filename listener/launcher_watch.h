// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "base/clock.h"
#include "base/os/unique_fd.h"
#include "libvirt_glue/events/listener_protocol.h"
#include "libvirt_glue/events/subscription.h"
#include "listener/relay.h"

namespace scout::listener {

/// Keeps one launcher's libvirt subscribed, and reconnects with back-off. Loop thread.
class LauncherWatch {
public:
    using State = listener_protocol::SocketState;
    struct Parts {
        asio::any_io_executor loop;
        const Clock& clock;
        std::chrono::milliseconds poll_interval;
        libvirt_glue::Subscription::Sink sink;
    };
    explicit LauncherWatch(Parts parts) : parts_(std::move(parts)) {}

    /// Sets the socket of the next connection.
    void offer(UniqueFd socket_file);
    void tick();

    [[nodiscard]] State state() const { return state_; }
    /// There is no connection, and the socket has been deleted.
    [[nodiscard]] bool gone() const;
    /// It is gone, and its back-off has passed, so that a new socket does not escape that.
    [[nodiscard]] bool expired() const { return parts_.clock.steady() >= retry_at_ && gone(); }

private:
    void connect(SteadyTime now);
    void check_connection(SteadyTime now);
    void disconnect(SteadyTime now);
    void retry_later(State state, SteadyTime now);
    void report_gap() const { parts_.sink({.kind = migration::DomainEventKind::gap}); }

    Parts parts_;
    UniqueFd socket_file_;
    State state_ = State::connecting;
    bool reached_ = false;      ///< the last attempt reached a daemon
    bool interrupted_ = false;  ///< a subscription has ended, and no gap was reported for it
    SteadyTime attempted_at_;
    SteadyTime polled_at_;
    SteadyTime retry_at_;
    SteadyTime throttled_until_;
    std::chrono::milliseconds backoff_{0};
    std::unique_ptr<libvirt_glue::Subscription> subscription_;
    std::shared_ptr<Relay> relay_;  ///< destroyed first, which ends the subscription's calls
};

}  // namespace scout::listener
