// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/inherited_deadlines.h"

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

std::string deadline_prefix(std::string_view pod) {
    return fmt::format("; if the agent is lost, the migration from pod {} is cancelled at ", pod);
}

/// The deadline in the latest of our Events that names the pod.
std::optional<WallTime> recorded_deadline(const std::vector<kube::SeenEvent>& events,
                                          std::string_view vmi_uid, std::string_view pod) {
    const auto prefix = deadline_prefix(pod);
    std::optional<WallTime> deadline;
    WallTime latest;
    for (const auto& event : events) {
        const auto text = event.message.view();
        const auto found = text.rfind(prefix);
        if (found != std::string_view::npos && event.reason == "EvacuationBegan" &&
            event.uid == vmi_uid && event.reporter.view().starts_with("virt-scout") &&
            event.at >= latest) {
            latest = event.at;
            deadline = kube::parse_time(text.substr(found + prefix.size()));
        }
    }
    return deadline;
}

}  // namespace

std::string deadline_note(std::string_view pod, WallTime cancel_at) {
    return deadline_prefix(pod) + rfc3339(cancel_at);
}

InheritedDeadlines::InheritedDeadlines(const asio::any_io_executor& loop, Parts parts,
                                       kube::Client& client)
    : parts_(parts), events_(client), scope_(loop) {}

void InheritedDeadlines::set_leading(bool leads) {
    unread_.clear();
    noted_ = false;
    leads_since_ = leads ? std::optional{parts_.clock.steady()} : std::nullopt;
    next_read_ = parts_.clock.steady() + agent_reconnect_time;
}

void InheritedDeadlines::poll() {
    if (!leads_since_) {
        return;
    }
    const auto now = parts_.clock.steady();
    if (now - *leads_since_ > max_event_read_time) {
        unread_.clear();
    } else if (!noted_) {
        note_migrating_vmis();
    }
    if (!unread_.empty() && !reading_ && now >= next_read_) {
        reading_ = true;
        scope_.spawn("inherited deadlines", [this] { return read_deadlines(); });
    }
}

void InheritedDeadlines::note_migrating_vmis() {
    const auto& objects = parts_.objects;
    noted_ = objects.migrations.synced() && objects.vmis.synced() && objects.launchers.synced();
    if (!noted_) {
        return;
    }
    objects.migrations.each([this](const auto& move) {
        auto vmi = parts_.objects.vmis.find(move->meta.space.view(), move->vmi_name.view());
        if (vmi && !move->is_final()) {
            unread_.push_back(std::move(vmi));
        }
    });
}

Task<> InheritedDeadlines::read_deadlines() {
    while (!unread_.empty() && parts_.clock.steady() >= next_read_) {
        const auto vmi = unread_.back();
        if (parts_.abandoned.is_covered(vmi->meta.uid)) {
            unread_.pop_back();
            continue;
        }
        cluster::EventSubject subject{.kind = "VirtualMachineInstance",
                                      .space = vmi->meta.space.str(),
                                      .name = vmi->meta.name};
        const auto events = co_await events_.about(std::move(subject), event_read_timeout);
        if (!events) {
            spdlog::debug("failed to read the Events of a migrating VMI vmi_uid={} error={}",
                          log_value(vmi->meta.uid), log_value(events.error().message));
            next_read_ = parts_.clock.steady() + event_retry_interval;
        } else if (std::erase(unread_, vmi) > 0) {  // not if the leadership ended meanwhile
            adopt(*vmi, *events);
        }
    }
    reading_ = false;
}

void InheritedDeadlines::adopt(const kube::Vmi& vmi,
                               const std::vector<kube::SeenEvent>& events) const {
    for (const auto& active : vmi.active_pods) {
        const auto pod = parts_.objects.launchers.find_uid(active.uid);
        if (!pod || pod->node != vmi.node.view() || pod->is_final()) {
            continue;
        }
        const auto deadline = recorded_deadline(events, vmi.meta.uid, pod->meta.name);
        if (!deadline || parts_.abandoned.is_covered(vmi.meta.uid)) {
            continue;
        }
        spdlog::info("watching the deadline of an evacuation without an agent vmi={} cancel_at={}",
                     log_value(fmt::format("{}/{}", vmi.meta.space.view(), vmi.meta.name)),
                     rfc3339(*deadline));
        NamedEvacuation named;
        named.space = vmi.meta.space.str();
        named.vmi = vmi.meta.name;
        named.vmi_uid = vmi.meta.uid;
        named.pod_uid = active.uid;
        parts_.abandoned.add(named, vmi.node.str(),
                             parts_.clock.steady() + (*deadline - parts_.clock.wall()));
    }
}

}  // namespace scout::aggregator
