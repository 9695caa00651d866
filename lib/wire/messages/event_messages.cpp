// SPDX-License-Identifier: Apache-2.0
#include "wire/messages/event_messages.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "wire/messages/checks.h"

namespace scout::wire {

virt_scout::v1::DomainEvents to_wire(const std::vector<migration::DomainEvent>& events,
                                     const migration::ListenerHealth& health) {
    virt_scout::v1::DomainEvents out;
    for (const auto& each : events) {
        auto& event = *out.add_events();
        event.set_pod_uid(clean(each.pod_uid));
        event.set_unix_ms(each.at.time_since_epoch().count());
        event.set_kind(std::string{to_string(each.kind)});
        event.set_detail(clean(each.detail));
        event.set_disk(clean(each.disk));
        event.set_duration_ms(each.stats.duration_ms);
        if (const auto downtime = each.stats.downtime_ms) {
            event.set_downtime_ms(*downtime);
        }
        event.set_memory_bytes(each.stats.memory_bytes);
        event.set_disk_bytes(each.stats.disk_bytes);
        event.set_iterations(each.stats.iterations);
    }
    out.set_listener_state(clean(health.state));
    for (const auto& each : health.launchers) {
        (*out.mutable_launchers())[clean(each.state)] = each.count;
    }
    out.set_gaps(health.gaps);
    return out;
}

std::vector<migration::DomainEvent> events_of(const virt_scout::v1::DomainEvents& message) {
    std::vector<migration::DomainEvent> out;
    for (const auto& each : message.events()) {
        Checks checks;
        auto event = migration::reportable(
            {.pod_uid = checks.name("pod_uid", each.pod_uid()),
             .at = WallTime{std::chrono::milliseconds{checks.unix_ms("unix_ms", each.unix_ms())}},
             .kind = migration::domain_event_kind(each.kind())
                         .value_or(migration::DomainEventKind::gap),
             .detail = each.detail(),
             .disk = each.disk(),
             .stats = {.duration_ms = each.duration_ms(),
                       .downtime_ms = each.has_downtime_ms() ? std::optional{each.downtime_ms()}
                                                             : std::nullopt,
                       .memory_bytes = each.memory_bytes(),
                       .disk_bytes = each.disk_bytes(),
                       .iterations = each.iterations()}});
        if (event && checks.status() && out.size() < migration::max_events_per_message) {
            out.push_back(*std::move(event));
        }
    }
    return out;
}

migration::ListenerHealth health_of(const virt_scout::v1::DomainEvents& message) {
    constexpr std::size_t max_states = 16;
    migration::ListenerHealth out{.state = cut(message.listener_state()), .gaps = message.gaps()};
    for (const auto& each : message.launchers()) {
        if (out.launchers.size() < max_states) {
            out.launchers.push_back({.state = cut(each.first), .count = each.second});
        }
    }
    std::ranges::sort(out.launchers, {}, &migration::LauncherConnections::state);
    return out;
}

}  // namespace scout::wire
