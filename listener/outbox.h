// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "base/clock.h"
#include "migration/events/domain_event.h"

namespace scout::listener {

/// Events for the agent. Sent ones stay for a while, because the agent may die before it has
/// reported them. Pods have equal quotas and take turns. No I/O.
class Outbox {
public:
    static constexpr std::size_t max_events_per_pod = 64;
    static constexpr std::chrono::minutes replay_period{2};

    /// A full queue loses its oldest event. If that was not sent, a gap takes its place.
    void add(migration::DomainEvent event, SteadyTime now);
    /// Passes each unsent event to `send`, until that returns false.
    void flush(const std::function<bool(const migration::DomainEvent&)>& send);
    /// Marks all events as unsent.
    void rewind();
    void expire(SteadyTime now);

private:
    struct Entry {
        migration::DomainEvent event;
        SteadyTime added;
    };
    struct Queue {
        std::deque<Entry> entries;
        std::size_t sent = 0;
    };
    std::map<std::string, Queue> queues_;  ///< by pod UID
    std::string last_served_;
};

}  // namespace scout::listener
