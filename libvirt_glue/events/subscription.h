// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "migration/events/domain_event.h"

namespace scout::libvirt_glue {

/// A read-only connection to one launcher's libvirt. libvirt's calls have no timeout, so each
/// subscription makes them on its own thread. An EventThread must outlive it.
class Subscription {
public:
    enum class State : std::uint8_t { opening, subscribed, failed };
    /// Called on any thread. The event has no pod and no time yet.
    using Sink = std::function<void(migration::DomainEvent)>;

    /// `socket` is a path, or "@" and an abstract name.
    Subscription(std::string socket, Sink sink);
    /// Delivers the queued events. It blocks until the socket's other end is closed.
    ~Subscription();
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;
    Subscription(Subscription&&) = delete;
    Subscription& operator=(Subscription&&) = delete;

    [[nodiscard]] State state() const noexcept { return state_; }

    /// Starts to read the domain's job, because no event marks the start of a disk copy.
    void poll();
    /// The last poll found a disk copy.
    [[nodiscard]] bool copies() const noexcept { return copies_; }

private:
    void run(const std::string& socket, Sink sink);
    /// False if the subscription stops.
    [[nodiscard]] bool await_poll();

    std::atomic<State> state_{State::opening};
    std::atomic<bool> copies_{false};
    std::mutex mutex_;
    std::condition_variable wake_;
    bool poll_due_ = false;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace scout::libvirt_glue
