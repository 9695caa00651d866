// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/known_limits.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

namespace scout::simulation {
namespace {

using namespace std::chrono_literals;

/// An agent that returns this long before a deadline has time to abort the migration.
constexpr Duration last_seconds = 7s;
/// A new leader waits 12 s for the agents, and then needs 4 s to release a stop from the Plugin.
constexpr Duration plugin_takeover_time = 16s;
/// Until watches and KubeVirt's retries have caught up after a fault.
constexpr Duration catch_up_time = 30s;

bool is_urgent(const Properties::Stop& stop, Duration now) {
    return stop.open && !stop.judged && now >= stop.deadline() - last_seconds;
}

std::optional<Duration> agent_down_since(const Outages& outages, const std::string& node,
                                         Duration now) {
    for (const auto& fault : outages.of_agent(node)) {
        if (fault.stops_agent() && now < fault.ended) {
            return fault.began;
        }
    }
    return std::nullopt;
}

/// An agent does not notice a pause of under 5 s, so it would date the stop to the pause's end.
bool hides_sigterm(const Outages::Fault& fault, const Properties::Stop& stop) {
    return fault.action == Action::pause_agent && fault.ended - fault.began < 5s && stop.open &&
           !stop.hook_runs && fault.began < stop.began + 100ms;
}

}  // namespace

bool KnownLimits::forbids(const Outages::Fault& fault) const {
    return std::ranges::any_of(history_.stops(), [this, &fault](const auto& each) {
        const auto& stop = each.second;
        if (!is_urgent(stop, fault.began)) {
            return false;
        }
        return fault.stops_agent()
                   ? stop.node == fault.node && !leader_can_stand_in(stop, fault.began)
                   : agent_down_since(history_.outages(), stop.node, fault.began).has_value();
    });
}

bool KnownLimits::needs_agent(const std::string& node, Duration now) const {
    const auto lost = agent_down_since(history_.outages(), node, now);
    return std::ranges::any_of(history_.stops(), [this, &node, now, lost](const auto& each) {
        const auto& stop = each.second;
        return lost && stop.node == node &&
               (hides_sigterm(history_.outages().of_agent(node).back(), stop) ||
                (is_urgent(stop, now) && !leader_can_stand_in(stop, *lost)));
    });
}

bool KnownLimits::leader_can_stand_in(const Properties::Stop& stop, Duration agent_lost) const {
    const auto& outages = history_.outages();
    const auto deadline = stop.deadline();
    if (plugins_ && (agent_lost >= deadline - last_seconds || agent_lost < stop.began + 1s ||
                     (short_evictions_ && !stop.moving_since))) {
        return false;
    }
    return std::ranges::none_of(outages.faults(), [this, &outages, &stop,
                                                   deadline](const auto& fault) {
        const auto lane = lane_of(fault.action);
        if (lane != Lane::leader) {
            return lane != Lane::agent && fault.ended + catch_up_time > deadline;
        }
        const bool replaced = outages.leader_since() > fault.began;
        if (!replaced && fault.ended < deadline && fault.ended + catch_up_time > deadline) {
            return true;
        }
        if (plugins_ && (!replaced || outages.leader_since() + plugin_takeover_time > deadline)) {
            return true;
        }
        // The Event EvacuationBegan may be missing, or outdated by a hook that lapsed earlier.
        return history_.was_handed_off(stop.vm) &&
               (!stop.moving_since || fault.began < *stop.moving_since + 1s ||
                outages.of_agent(stop.node).size() > 1);
    });
}

}  // namespace scout::simulation
