// SPDX-License-Identifier: Apache-2.0
#include "agent/report/domain_event_log.h"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace scout::agent {

using migration::DomainEvent;
using migration::DomainEventKind;

void apply_reboot_policy(DomainEvent& event, const launcher::LauncherTable& table) {
    if (event.kind != DomainEventKind::shutdown || event.detail != "guest") {
        return;
    }
    if (const auto found = table.launchers().find(event.pod_uid);
        found != table.launchers().end()) {
        const auto& domain = found->second.domain;
        if (domain && domain->on_reboot != "destroy") {
            return;
        }
    }
    event.detail = "guest-or-reboot";
}

bool DomainEventLog::Launcher::track(DomainEvent& event) {
    using enum DomainEventKind;
    if (event.kind == started || event.kind == resumed || event.kind == gap) {
        awaits_guest = event.kind == started && event.detail == "migrated";
        signalled = has_ended = false;
    } else if (event.kind == shutdown) {
        signalled = event.detail == "host";
        has_ended = has_ended || event.detail == "guest" || event.detail == "guest-or-reboot";
    } else if (event.kind == watchdog) {
        has_ended = has_ended || event.detail == "poweroff";
        reset_at = event.detail == "reset" ? event.at : reset_at;
    } else if (event.kind == reboot) {
        return std::chrono::abs(event.at - reset_at) > std::chrono::seconds{2};
    } else if (event.kind == stopped) {
        // If libvirt itself had sent the signal, the detail would be "destroyed" or "migrated".
        if (signalled && event.detail == "shutdown") {
            event.detail = "signal";
        }
        has_ended = std::exchange(awaits_guest, false) || has_ended;
        return !has_ended;
    }
    return true;
}

/// Frequent events cannot use up the quota of the one that ends the guest.
bool DomainEventLog::Launcher::admits(const DomainEvent& event) const {
    constexpr std::ptrdiff_t max_alike = 4;
    const bool is_io_error = event.kind == DomainEventKind::io_error;
    // KubeVirt resumes a guest with a full disk every few seconds.
    const std::chrono::seconds window{is_io_error ? 600 : 1};
    const auto repeats = [&event, window](const Entry& each) {
        return is_repeat(each.event, event, window);
    };
    const auto is_alike = [&event, is_io_error](const Entry& each) {
        return each.event.kind == event.kind && (is_io_error || each.event.detail == event.detail);
    };
    return std::ranges::none_of(entries, repeats) &&
           std::ranges::count_if(entries, is_alike) < max_alike;
}

void DomainEventLog::add(DomainEvent event) {
    constexpr std::size_t max_launchers = 4096;
    expire();
    if (event.kind == DomainEventKind::gap && event.pod_uid.empty()) {
        for (auto& [uid, each] : launchers_) {
            static_cast<void>(each.track(event));
        }
        return;
    }
    if (launchers_.size() >= max_launchers && !launchers_.contains(event.pod_uid)) {
        return;
    }
    auto& launcher = launchers_[event.pod_uid];
    launcher.updated = clock_.steady();
    if (event.kind == DomainEventKind::copy_progress) {
        launcher.progress = Entry{.event = std::move(event), .received = launcher.updated};
        return;
    }
    if (event.disk.starts_with("ua-")) {
        event.disk.erase(0, 3);
    }
    if (!launcher.track(event)) {
        return;
    }
    if (auto kept = reportable(std::move(event)); kept && launcher.admits(*kept)) {
        launcher.entries.push_back({.event = *std::move(kept), .received = launcher.updated});
        due_ = true;
        notify_();
    }
}

/// Unsent events wait longer, for an aggregator that is down.
void DomainEventLog::expire() {
    constexpr std::chrono::hours max_age{1};
    // A migration's target has no events while disks are copied to it.
    constexpr std::chrono::hours max_wait_for_guest{7 * 24};
    const auto now = clock_.steady();
    std::erase_if(launchers_, [now, max_age, max_wait_for_guest](const auto& each) {
        return now - each.second.updated >
               (each.second.awaits_guest ? max_wait_for_guest : max_age);
    });
    for (auto& [uid, launcher] : launchers_) {
        std::erase_if(launcher.entries, [now, max_age](const Entry& each) {
            return now - each.received > (each.sent ? migration::event_replay_period : max_age);
        });
    }
}

void DomainEventLog::set_health(migration::ListenerHealth health) {
    if (health != health_) {
        health_ = std::move(health);
        due_ = true;
        notify_();
    }
}

void DomainEventLog::connected() {
    expire();
    for (auto& [uid, launcher] : launchers_) {
        for (auto& entry : launcher.entries) {
            entry.sent = false;
        }
    }
    due_ = true;
}

std::optional<DomainEventsMessage> DomainEventLog::next() {
    if (!due_) {
        return std::nullopt;
    }
    DomainEventsMessage message{.events = {}, .health = health_};
    for (auto& [uid, launcher] : launchers_) {
        for (auto& entry : launcher.entries) {
            if (message.events.size() == migration::max_events_per_message) {
                return message;
            }
            if (!std::exchange(entry.sent, true)) {
                message.events.push_back(entry.event);
            }
        }
    }
    due_ = false;
    return message;
}

std::optional<migration::DiskProgress> DomainEventLog::disk_progress(
    std::string_view pod_uid) const {
    constexpr std::chrono::seconds max_age{12};  // The listener reports every 2 s.
    const auto found = launchers_.find(pod_uid);
    if (found == launchers_.end()) {
        return std::nullopt;
    }
    const auto& last = found->second.progress;
    if (!last || last->event.total_bytes == 0 || clock_.steady() - last->received > max_age) {
        return std::nullopt;
    }
    return migration::DiskProgress{
        .copied = std::min(last->event.copied_bytes, last->event.total_bytes),
        .total = last->event.total_bytes};
}

}  // namespace scout::agent
