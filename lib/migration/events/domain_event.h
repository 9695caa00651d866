// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "migration/events/migration_stats.h"

namespace scout::migration {

/// The comments list the values of DomainEvent::detail that matter.
enum class DomainEventKind : std::uint8_t {
    started,  ///< migrated
    resumed,
    shutdown,  ///< guest, host. The aggregator derives "asked" from an earlier deletion.
    stopped,   ///< failed, shutdown. The agent derives "signal" from a shutdown by the host.
    crashed,   ///< panicked, crashloaded
    reboot,
    watchdog,  ///< none, pause, reset, poweroff, shutdown, debug, inject-nmi
    io_error,  ///< libvirt's reason, such as enospc. It may be empty.
    migration_completed,
    copy_progress,
    gap,  ///< events of this launcher may have been lost
};
[[nodiscard]] std::string_view to_string(DomainEventKind kind);
[[nodiscard]] std::optional<DomainEventKind> domain_event_kind(std::string_view name);

/// An event of a launcher's libvirt. A tenant controls all but the pod and the time.
struct DomainEvent {
    std::string pod_uid = {};
    WallTime at = {};
    DomainEventKind kind = DomainEventKind::gap;
    std::string detail = {};
    std::string disk = {};  ///< of an I/O error: the alias, from which the agent removes "ua-"
    MigrationStats stats = {};
    std::uint64_t copied_bytes = 0;  ///< of copy_progress: all disks together
    std::uint64_t total_bytes = 0;

    bool operator==(const DomainEvent&) const = default;
};

/// An agent repeats its events of this period on each new stream.
inline constexpr std::chrono::minutes event_replay_period{10};
inline constexpr std::size_t max_events_per_message = 64;

/// The event with its texts reduced to short words. Nothing if users are not shown such an event.
[[nodiscard]] std::optional<DomainEvent> reportable(DomainEvent event);

/// Whether two events differ only in their time, and by no more than `within`. In a rolling update,
/// two listeners report each event.
[[nodiscard]] bool is_repeat(const DomainEvent& one, const DomainEvent& other,
                             std::chrono::seconds within = std::chrono::seconds{1});

/// How a reportable event is shown.
struct EventDescription {
    std::string_view reason;  ///< of its Kubernetes Event
    std::string text;
    bool warning = true;
};
[[nodiscard]] EventDescription describe_event(const DomainEvent& event);

}  // namespace scout::migration
