// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/outages.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe/enum_from_string.hpp>

namespace scout::simulation {
namespace {

/// The abort of a migration is due this long before the deadline.
constexpr std::chrono::seconds excuse_window{3};
/// A leader renews its Lease every 2 s.
constexpr std::chrono::seconds renewal_overdue{3};

}  // namespace

void Outages::add(const Event& event) {
    if (event.what == Happened::lease_renewed) {
        renewals_.push_back(event.at);
        if (std::exchange(holder_, event.object) != event.object) {
            leader_since_ = event.at;
        }
    }
    Action action{};
    if (event.what == Happened::fault_began &&
        boost::describe::enum_from_string(event.detail.c_str(), action)) {
        faults_.push_back({.action = action,
                           .node = event.node,
                           .began = event.at,
                           .ended = event.at + event.span});
    } else if (event.what == Happened::fault_ended &&
               boost::describe::enum_from_string(event.detail.c_str(), action)) {
        for (auto& fault : faults_) {
            fault.ended = fault.action == action ? std::min(fault.ended, event.at) : fault.ended;
        }
    }
}

bool Outages::excuses(const std::string& node, Duration deadline) const {
    return std::ranges::any_of(of_agent(node), [this, deadline](const Fault& fault) {
        return fault.stops_agent() &&
               was_leaderless(std::max(fault.began, deadline - excuse_window),
                              std::min(fault.ended, deadline));
    });
}

std::vector<Outages::Fault> Outages::of_agent(const std::string& node) const {
    auto found = faults_;
    std::erase_if(found, [&node](const Fault& fault) {
        return lane_of(fault.action) != Lane::agent || fault.node != node;
    });
    return found;
}

bool Outages::was_leaderless(Duration from, Duration to) const {
    for (std::size_t i = 0; i < renewals_.size(); ++i) {
        const auto last = renewals_[i];
        const auto next = i + 1 < renewals_.size() ? renewals_[i + 1] : Duration::max();
        const auto explains = [last, next](const Fault& fault) {
            const auto lane = lane_of(fault.action);
            return (lane == Lane::leader || lane == Lane::api) && fault.began < next &&
                   last < fault.ended;
        };
        if (std::max(from, last + renewal_overdue) < std::min(to, next) &&
            std::ranges::any_of(faults_, explains)) {
            return true;
        }
    }
    return false;
}

}  // namespace scout::simulation
