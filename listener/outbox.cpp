// SPDX-License-Identifier: Apache-2.0
#include "listener/outbox.h"

#include <iterator>
#include <utility>

namespace scout::listener {

void Outbox::add(migration::DomainEvent event, SteadyTime now) {
    auto& queue = queues_[event.pod_uid];
    queue.entries.push_back({.event = std::move(event), .added = now});
    if (queue.entries.size() <= max_events_per_pod) {
        return;
    }
    queue.entries.pop_front();
    if (queue.sent > 0) {
        --queue.sent;
        return;
    }
    auto& oldest = queue.entries.front().event;
    oldest = {.pod_uid = oldest.pod_uid, .at = oldest.at, .kind = migration::DomainEventKind::gap};
}

void Outbox::flush(const std::function<bool(const migration::DomainEvent&)>& send) {
    auto next = queues_.upper_bound(last_served_);
    for (std::size_t idle = 0; idle < queues_.size(); ++next) {
        next = next == queues_.end() ? queues_.begin() : next;
        auto& [pod_uid, queue] = *next;
        if (queue.sent == queue.entries.size()) {
            ++idle;
            continue;
        }
        if (!send(queue.entries[queue.sent].event)) {
            return;
        }
        ++queue.sent;
        last_served_ = pod_uid;
        idle = 0;
    }
}

void Outbox::rewind() {
    for (auto& [pod_uid, queue] : queues_) {
        queue.sent = 0;
    }
}

void Outbox::expire(SteadyTime now) {
    for (auto each = queues_.begin(); each != queues_.end();) {
        auto& [entries, sent] = each->second;
        // Sent events expire together, because the earlier ones give a stop its meaning.
        const bool done = sent == entries.size() && now - entries.back().added > replay_period;
        while (!entries.empty() &&
               (done || now - entries.front().added > migration::event_replay_period)) {
            entries.pop_front();
            sent -= sent > 0 ? 1 : 0;
        }
        each = entries.empty() ? queues_.erase(each) : std::next(each);
    }
}

}  // namespace scout::listener
