// SPDX-License-Identifier: Apache-2.0
#include "migration/events/domain_event.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace scout::migration {
namespace {

constexpr auto domain_event_names = std::to_array<std::string_view>(
    {"started", "resumed", "shutdown", "stopped", "crashed", "reboot", "watchdog", "io-error",
     "migration-completed", "copy-progress", "gap"});
static_assert(domain_event_names.size() == static_cast<std::size_t>(DomainEventKind::gap) + 1);

struct ShownEvent {
    DomainEventKind kind;
    std::string_view detail;  ///< empty: any other
    std::string_view reason;
    std::string_view text;
    bool warning = true;
};

// clang-format off
constexpr auto shown_events = std::to_array<ShownEvent>({
    {DomainEventKind::shutdown, "guest", "GuestPoweredOff", "the guest OS powered off", false},
    {DomainEventKind::shutdown, "guest-or-reboot", "GuestPoweredOff", "the guest OS powered off or rebooted", false},
    {DomainEventKind::shutdown, "asked", "GuestPoweredOff", "the guest OS powered off after a request to stop", false},
    {DomainEventKind::stopped, "failed", "QEMUDied", "QEMU crashed or was killed"},
    {DomainEventKind::stopped, "signal", "QEMUDied", "QEMU was terminated by a signal"},
    {DomainEventKind::crashed, "crashloaded", "GuestCrashed", "the guest OS panicked and started its crash kernel"},
    {DomainEventKind::crashed, "panicked", "GuestCrashed", "the guest OS panicked"},
    {DomainEventKind::reboot, "", "GuestRebooted", "the guest rebooted", false},
    {DomainEventKind::watchdog, "reset", "GuestWatchdogFired", "the guest's watchdog reset it"},
    {DomainEventKind::watchdog, "poweroff", "GuestWatchdogFired", "the guest's watchdog powered it off"},
    {DomainEventKind::watchdog, "shutdown", "GuestWatchdogFired", "the guest's watchdog asked it to shut down"},
    {DomainEventKind::watchdog, "", "GuestWatchdogFired", "the guest's watchdog fired"},
});
// clang-format on

const ShownEvent* shown_event(const DomainEvent& event) {
    const auto* found = std::ranges::find_if(shown_events, [&event](const ShownEvent& each) {
        return each.kind == event.kind && (each.detail.empty() || each.detail == event.detail);
    });
    return found == shown_events.end() ? nullptr : found;
}

/// A volume's name is a DNS label, and libvirt's reasons are single words.
std::string event_word(std::string text) {
    constexpr std::size_t max_length = 63;
    text.resize(std::min(text.size(), max_length));
    std::ranges::replace_if(
        text,
        [](char each) {
            return (each < 'a' || each > 'z') && (each < 'A' || each > 'Z') &&
                   (each < '0' || each > '9') && each != '-';
        },
        '_');
    return text;
}

}  // namespace

std::string_view to_string(DomainEventKind kind) {
    return domain_event_names.at(static_cast<std::size_t>(kind));
}

std::optional<DomainEventKind> domain_event_kind(std::string_view name) {
    const auto* found = std::ranges::find(domain_event_names, name);
    if (found == domain_event_names.end()) {
        return std::nullopt;
    }
    return static_cast<DomainEventKind>(found - domain_event_names.begin());
}

std::optional<DomainEvent> reportable(DomainEvent event) {
    DomainEvent out{.pod_uid = event.pod_uid, .at = event.at, .kind = event.kind};
    if (event.kind == DomainEventKind::io_error) {
        out.detail = event_word(std::move(event.detail));
        out.disk = event_word(std::move(event.disk));
    } else if (event.kind == DomainEventKind::migration_completed && is_plausible(event.stats)) {
        out.stats = event.stats;
    } else if (const auto* row = shown_event(event)) {
        out.detail = row->detail;
    } else {
        return std::nullopt;
    }
    return out;
}

bool is_repeat(const DomainEvent& one, const DomainEvent& other, std::chrono::seconds within) {
    auto retimed = other;
    retimed.at = one.at;
    return one == retimed && std::chrono::abs(one.at - other.at) <= within;
}

EventDescription describe_event(const DomainEvent& event) {
    if (const auto* row = shown_event(event)) {
        return {.reason = row->reason, .text = std::string{row->text}, .warning = row->warning};
    }
    std::string reason = event.detail == "enospc" ? "enospc, no space left" : event.detail;
    if (reason == "message") {
        reason = "QEMU's message is not recorded";
    }
    return {.reason = "DiskIOError",
            .text = fmt::format("{} had an I/O error{}",
                                event.disk.empty() ? "a disk" : "disk " + event.disk,
                                reason.empty() ? "" : " (" + reason + ")")};
}

}  // namespace scout::migration
