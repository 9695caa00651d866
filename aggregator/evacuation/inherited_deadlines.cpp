// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/inherited_deadlines.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/logging.h"
#include "cluster/model/told_events.h"
#include "kube/json/timestamps.h"

namespace scout::aggregator {
namespace {

constexpr std::chrono::seconds event_read_timeout{5};
constexpr std::chrono::seconds event_retry_interval{2};
/// Ends the retries where Events cannot be read at all.
constexpr std::chrono::minutes max_event_read_time{5};

constexpr std::string_view final_deadline_prefix = "; its deadline is ";

std::string deadline_prefix(std::string_view pod) {
    return fmt::format("; if the agent is lost, the migration from pod {} is cancelled at ", pod);
}

/// The reverse of deadline_note().
std::optional<CancelTimes> parse_note(std::string_view text, std::string_view pod) {
    const auto prefix = deadline_prefix(pod);
    const auto found = text.rfind(prefix);
    const auto without_agent = found == std::string_view::npos
                                   ? std::nullopt
                                   : kube::parse_time(text.substr(found + prefix.size()));
    if (!without_agent) {
        return std::nullopt;
    }
    CancelTimes times{.with_agent = std::nullopt, .without_agent = *without_agent};
    const auto before = text.substr(0, found);
    if (const auto at = before.rfind(final_deadline_prefix); at != std::string_view::npos) {
        times.with_agent = kube::parse_time(before.substr(at + final_deadline_prefix.size()));
    }
    return times;
}

/// The deadlines in the latest of our Events that names the pod.
std::optional<CancelTimes> recorded_times(const std::vector<kube::SeenEvent>& events,
                                          std::string_view vmi_uid, std::string_view pod) {
    std::optional<CancelTimes> times;
    WallTime latest;
    for (const auto& event : events) {
        if (event.reason != "EvacuationBegan" || event.uid != vmi_uid ||
            !event.reporter.view().starts_with("virt-scout") || event.at < latest) {
            continue;
        }
        if (const auto parsed = parse_note(event.message.view(), pod)) {
            latest = event.at;
            times = parsed;
        }
    }
    return times;
}

bool is_handed_off(const kube::Vmi& vmi) {
    return vmi.migration && vmi.migration->is_under_way();
}

bool has_started(const kube::Vmi& vmi) {
    return vmi.migration && vmi.migration->is_under_way() && vmi.migration->start.has_value();
}

}  // namespace

/// A leader of 0.7.0 reads the last time, up to the end of the text.
std::string deadline_note(std::string_view pod, const CancelTimes& times) {
    std::string note;
    if (times.with_agent) {
        // Rounded up, so that no migration is cancelled before its agent would do that.
        note = std::string{final_deadline_prefix} +
               rfc3339(std::chrono::ceil<std::chrono::seconds>(*times.with_agent));
    }
    return note + deadline_prefix(pod) + rfc3339(times.without_agent);
}

InheritedDeadlines::InheritedDeadlines(const asio::any_io_executor& loop, Parts parts,
                                       kube::Client& client)
    : parts_(parts), events_(client), scope_(loop) {}

void InheritedDeadlines::set_leading(bool leads) {
    unread_.clear();
    deadlines_.clear();
    seen_.clear();
    noted_ = false;
    leads_since_ = leads ? std::optional{parts_.clock.steady()} : std::nullopt;
    next_read_ = parts_.clock.steady();
}

void InheritedDeadlines::poll() {
    if (!leads_since_) {
        return;
    }
    const auto now = parts_.clock.steady();
    if (now - *leads_since_ > max_event_read_time) {
        unread_.clear();
    } else if (!noted_ || !has_waited()) {
        note_migrating_vmis();
    }
    if (!reading_ && is_read_due()) {
        reading_ = true;
        scope_.spawn("inherited deadlines", [this] { return read_deadlines(); });
    }
    std::erase_if(deadlines_, [this](const Deadline& deadline) {
        const bool is_due = has_waited() || is_overdue(deadline);
        if (is_due) {
            adopt(deadline);
        }
        return is_due;
    });
}

bool InheritedDeadlines::awaits_agents() const {
    const auto lacks_agent = [this](std::string_view uid) {
        return !parts_.abandoned.is_covered(uid);
    };
    return reading_ || (!has_waited() && std::ranges::any_of(seen_, lacks_agent));
}

bool InheritedDeadlines::has_waited() const {
    return leads_since_ && parts_.clock.steady() - *leads_since_ >= agent_reconnect_time;
}

/// A drain can queue hundreds of migrations. Those block no shutdown, so their agents go first.
bool InheritedDeadlines::is_read_due() const {
    return !unread_.empty() && parts_.clock.steady() >= next_read_ &&
           (has_waited() || is_handed_off(*unread_.back()));
}

/// Migrations appear and start during the wait, and the caches may lag after an outage.
void InheritedDeadlines::note_migrating_vmis() {
    const auto& objects = parts_.objects;
    noted_ = objects.migrations.synced() && objects.vmis.synced() && objects.launchers.synced();
    if (!noted_) {
        return;
    }
    for (auto& vmi : unread_) {
        if (auto current = objects.vmis.find_uid(vmi->meta.uid)) {
            vmi = std::move(current);
        }
    }
    objects.migrations.each([this](const auto& move) {
        if (move->is_final()) {
            return;
        }
        auto vmi = parts_.objects.vmis.find(move->meta.space.view(), move->vmi_name.view());
        if (vmi && seen_.insert(vmi->meta.uid).second) {
            unread_.push_back(std::move(vmi));
        }
    });
    // The last ones are read first.
    std::ranges::partition(unread_, [](const auto& vmi) { return !is_handed_off(*vmi); });
}

Task<> InheritedDeadlines::read_deadlines() {
    while (is_read_due()) {
        const auto vmi = unread_.back();
        if (parts_.abandoned.is_covered(vmi->meta.uid)) {
            unread_.pop_back();
            continue;
        }
        cluster::EventSubject subject{.kind = "VirtualMachineInstance",
                                      .space = vmi->meta.space.str(),
                                      .name = vmi->meta.name};
        const auto events = co_await events_.about(std::move(subject), event_read_timeout);
        const auto is_read = [&vmi](const auto& each) { return each->meta.uid == vmi->meta.uid; };
        if (!events) {
            spdlog::debug("failed to read the Events of a migrating VMI vmi_uid={} error={}",
                          log_value(vmi->meta.uid), log_value(events.error().message));
            next_read_ = parts_.clock.steady() + event_retry_interval;
        } else if (std::erase_if(unread_, is_read) > 0) {  // not if the leadership ended meanwhile
            note_deadline(*vmi, *events);
        }
    }
    reading_ = false;
}

void InheritedDeadlines::note_deadline(const kube::Vmi& vmi,
                                       const std::vector<kube::SeenEvent>& events) {
    for (const auto& active : vmi.active_pods) {
        const auto pod = parts_.objects.launchers.find_uid(active.uid);
        if (!pod || pod->node != vmi.node.view() || pod->is_final()) {
            continue;
        }
        if (const auto times = recorded_times(events, vmi.meta.uid, pod->meta.name)) {
            NamedEvacuation named;
            named.space = vmi.meta.space.str();
            named.vmi = vmi.meta.name;
            named.vmi_uid = vmi.meta.uid;
            named.pod_uid = active.uid;
            deadlines_.push_back(
                {.named = std::move(named), .node = vmi.node.str(), .times = *times});
        }
    }
}

/// Whether the migration still blocks the guest's shutdown after its final deadline.
/// One without a reported start may already have finished, so its agent gets time to reconnect.
bool InheritedDeadlines::is_overdue(const Deadline& deadline) const {
    const auto& due = deadline.times.with_agent;
    if (!due || parts_.clock.wall() < *due) {
        return false;
    }
    const auto vmi = parts_.objects.vmis.find_uid(deadline.named.vmi_uid);
    return vmi && has_started(*vmi);
}

void InheritedDeadlines::adopt(const Deadline& deadline) const {
    const auto& named = deadline.named;
    if (parts_.abandoned.is_covered(named.vmi_uid)) {
        return;
    }
    const auto cancel_at = deadline.times.without_agent;
    spdlog::info("watching the deadline of an evacuation without an agent vmi={} cancel_at={}",
                 log_value(fmt::format("{}/{}", named.space, named.vmi)), rfc3339(cancel_at));
    parts_.abandoned.add(named, deadline.node,
                         parts_.clock.steady() + (cancel_at - parts_.clock.wall()));
}

}  // namespace scout::aggregator
