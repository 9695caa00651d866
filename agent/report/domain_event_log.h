// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "agent/state/messages.h"
#include "base/clock.h"
#include "launcher/launcher_table.h"
#include "migration/events/domain_event.h"
#include "migration/events/listener_health.h"
#include "migration/policy/move_job.h"

namespace scout::agent {

/// With rebootPolicy Terminate, libvirt reports a reboot as a poweroff. Changes the detail to
/// "guest-or-reboot" unless the launcher's domain is known to survive a reboot.
void apply_reboot_policy(migration::DomainEvent& event, const launcher::LauncherTable& table);

/// Keeps the recent domain events that the leader should record. Each launcher has its own quota.
/// Loop thread; the clock must outlive it.
class DomainEventLog {
public:
    /// `notify` is called when next() has a message.
    DomainEventLog(const Clock& clock, std::function<void()> notify)
        : clock_(clock), notify_(std::move(notify)) {}

    void add(migration::DomainEvent event);
    void set_health(migration::ListenerHealth health);

    /// Sends everything again, because the previous leader may not have recorded it.
    void connected();
    [[nodiscard]] std::optional<DomainEventsMessage> next();

    [[nodiscard]] std::optional<migration::DiskProgress> disk_progress(
        std::string_view pod_uid) const;

private:
    struct Entry {
        migration::DomainEvent event;
        SteadyTime received;
        bool sent = false;
    };
    struct Launcher {
        std::deque<Entry> entries;
        std::optional<Entry> progress;
        SteadyTime updated;
        bool awaits_guest = false;  ///< it is a migration's target
        bool signalled = false;     ///< QEMU began to exit on the host's request
        bool has_ended = false;     ///< so the exit of QEMU is no news
        WallTime reset_at;          ///< by the watchdog

        /// Interprets the event by those before it. False if it only follows from them.
        [[nodiscard]] bool track(migration::DomainEvent& event);
        [[nodiscard]] bool admits(const migration::DomainEvent& event) const;
    };
    void expire();

    const Clock& clock_;
    std::function<void()> notify_;
    std::map<std::string, Launcher, std::less<>> launchers_;  ///< by pod UID
    migration::ListenerHealth health_;
    bool due_ = true;
};

}  // namespace scout::agent
