// SPDX-License-Identifier: Apache-2.0
// What the agent does through a launcher's socket so that a guest shuts down before it is killed.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "agent/evacuation/evacuations.h"
#include "agent/evacuation/power_buttons.h"
#include "base/clock.h"
#include "launcher/domain_json.h"
#include "launcher/launcher_table.h"
#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/eviction.h"

namespace scout::agent {

std::vector<std::string> Evacuations::to_cancel() {
    std::vector<std::string> pods;
    for (auto& [pod, each] : followed_) {
        if (each.take_cancel_turn(clock_.steady())) {
            pods.push_back(pod);
        }
    }
    return pods;
}

std::vector<std::string> Evacuations::to_shut_down(const launcher::LauncherTable& launchers) {
    const auto deadline = [this](const std::string& pod, const launcher::Domain& domain) {
        return shutdown_deadline(pod, domain);
    };
    return power_buttons_.take_due(launchers, deadline, clock_.steady());
}

std::optional<SteadyTime> Evacuations::shutdown_deadline(const std::string& pod_uid,
                                                         const launcher::Domain& domain) const {
    using migration::EvacuationState;
    if (!rules_) {
        // A previous agent may have held this stop, and a leader may still continue that.
        const auto mark = marks_.find(pod_uid);
        if (mark == marks_.end()) {
            return std::nullopt;
        }
        const auto stop_by = mark->second +
                             domain.grace.value_or(migration::StopTimes{}.vmi_grace) +
                             migration::launcher_patience - EvacuationRules{}.reserve;
        return clock_.steady() >= stop_by ? std::optional{stop_by} : std::nullopt;
    }
    if (!is_mode(EvacuationMode::act)) {
        return std::nullopt;
    }
    if (const auto found = followed_.find(pod_uid); found != followed_.end()) {
        const auto state = found->second.state();
        const bool let_go =
            state == EvacuationState::given_up || state == EvacuationState::released;
        return let_go ? std::optional{found->second.machine().stop_by()} : std::nullopt;
    }
    // Of two launchers with one VMI, only one is followed.
    const bool held = std::ranges::any_of(followed_, [&domain](const auto& each) {
        return each.second.vmi_uid() == domain.vmi_uid && !each.second.is_over();
    });
    return held ? std::nullopt : std::optional{SteadyTime::max()};
}

}  // namespace scout::agent
