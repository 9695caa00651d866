// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "base/clock.h"
#include "libvirt_glue/api/event_thread.h"
#include "libvirt_glue/events/listener_protocol.h"
#include "listener/launcher_watch.h"
#include "listener/outbox.h"

namespace scout::listener {

struct Options {
    std::string agent_socket;
    std::chrono::milliseconds poll_interval = std::chrono::seconds{10};
};

/// Subscribes to the sockets that the agent offers, and sends it their events. The subscriptions
/// outlast the agent. Loop thread; the loop must not run after this object is destroyed.
class Listener {
public:
    static constexpr std::chrono::milliseconds tick_interval{250};

    Listener(Options options, const asio::any_io_executor& loop, const Clock& clock);

    void tick();
    void publish(migration::DomainEvent event);

private:
    void connect_to_agent();
    void await_offers();
    void watch(listener_protocol::Offer offer);
    void send_health();
    void flush();
    bool send(std::string_view packet);

    Options options_;
    asio::any_io_executor loop_;
    const Clock& clock_;
    asio::posix::stream_descriptor agent_;
    std::string connect_error_;
    Outbox outbox_;
    migration::ListenerHealth sent_health_;
    SteadyTime health_due_;
    std::shared_ptr<libvirt_glue::EventThread> event_thread_;  ///< null without libvirt's library
    std::map<std::string, LauncherWatch> launchers_;           ///< by pod UID
};

}  // namespace scout::listener
