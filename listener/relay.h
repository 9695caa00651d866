// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/os/unique_fd.h"
#include "listener/rpc_filter.h"

namespace scout::listener {

/// Carries one connection between a launcher's daemon and libvirt's client, through an RpcFilter.
/// It always reads, so the daemon never waits for it. Loop thread.
class Relay : public std::enable_shared_from_this<Relay> {
public:
    /// libvirt takes no connected socket, so its client connects to `server`.
    Relay(const asio::any_io_executor& loop, const Clock& clock, UniqueFd daemon, UniqueFd server);

    void start() { when_readable(server_, &Relay::accept_client); }
    /// Leaves the daemon. The client still reads what has passed, and then closes its end.
    void end();
    [[nodiscard]] bool closed() const { return !daemon_.is_open() && !client_.is_open(); }

    [[nodiscard]] RpcFilter::Violation violation() const { return violation_; }
    [[nodiscard]] SteadyTime::duration waited(SteadyTime now) const { return filter_.waited(now); }
    /// Whether events were dropped since the last call.
    [[nodiscard]] bool take_loss() { return std::exchange(lost_events_, false); }

private:
    void when_readable(asio::posix::stream_descriptor& socket, void (Relay::*read)());
    void accept_client();
    void read_client();
    void read_daemon();

    const Clock& clock_;
    asio::posix::stream_descriptor daemon_;
    asio::posix::stream_descriptor server_;
    asio::posix::stream_descriptor client_;
    RpcFilter filter_;
    RpcFilter::Violation violation_ = RpcFilter::Violation::none;
    bool lost_events_ = false;
};

}  // namespace scout::listener
