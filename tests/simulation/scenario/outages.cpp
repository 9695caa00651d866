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

void Outages::add(const Event& event) {
    if (event.what == Happened::lease_renewed &&
        std::exchange(holder_, event.object) != event.object) {
        leader_since_ = event.at;
    }
    Action action{};
    if (event.what == Happened::fault_began &&
        boost::describe::enum_from_string(event.detail.c_str(), action)) {
        faults_.push_back({.action = action, .node = event.node, .began = event.at});
    }
}

std::vector<Outages::Fault> Outages::of_agent(const std::string& node) const {
    auto found = faults_;
    std::erase_if(found, [&node](const Fault& fault) {
        return fault.action != Action::kill_scout &&
               (lane_of(fault.action) != Lane::agent || fault.node != node);
    });
    return found;
}

}  // namespace scout::simulation
