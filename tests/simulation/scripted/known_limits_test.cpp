// SPDX-License-Identifier: Apache-2.0
// The limits of docs/design/evacuation.md that random seeds avoid. If one of these scenarios stops
// violating its property, remove the limit from that page and from scenario/known_limits.cpp.
#include <utility>
#include <vector>

#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::known_limits_test {

/// Its migration looks on time, but never ends.
VmSpec late_vm() {
    return {.name = "a", .node = "n1", .memory_mib = 64, .copy_time = 100s, .abort_time = 2s};
}

void expect_missed_deadline(const VmSpec& vm, std::vector<Step> faults, unsigned killed) {
    faults.push_back({.action = evict});
    auto outcome = play({.faults = {.vms = {vm}, .steps = std::move(faults)}});
    EXPECT_TRUE(outcome.violation && outcome.violation->property == Property::shutdown_in_time);
    EXPECT_EQ(outcome.coverage["guest_killed"], killed);
}

TEST(KnownLimit, APluginCallAlreadyWaitsForTheHungAgent) {
    expect_missed_deadline(late_vm(), {{.action = pause_agent, .delay = 49'500ms, .lasts = 30s}},
                           0);
}

TEST(KnownLimit, ANewLeaderFirstWaitsForTheAgent) {
    expect_missed_deadline({.name = "a", .node = "n1", .prestop = false, .target_start_time = 100s},
                           {{.action = kill_agent, .delay = 5s, .lasts = 60s},
                            {.action = kill_leader, .delay = 11s, .lasts = 60s}},
                           0);
}

TEST(KnownLimit, TheLeaderDiesBeforeItRecordsTheDeadline) {
    expect_missed_deadline(late_vm(),
                           {{.action = kill_leader, .after = migration_created, .lasts = 30s},
                            {.action = kill_agent, .after = handed_off, .lasts = 70s}},
                           1);
}

TEST(KnownLimit, TheLeaderCannotCancelWithoutVirtApi) {
    expect_missed_deadline(late_vm(),
                           {{.action = kill_agent, .delay = 40s, .lasts = 30s},
                            {.action = pause_virt_api, .delay = 44s, .lasts = 20s}},
                           1);
}

TEST(KnownLimit, OnlyTheAgentKnowsTheKubeletsShorterGracePeriod) {
    const auto outcome =
        play({.faults = {.vms = {{.name = "a", .node = "n1", .grace = 60s}},
                         .steps = {{.action = evict, .delay = 6s},
                                   {.action = kill_agent, .delay = 3s, .lasts = 60s},
                                   {.action = cut_leader_from_api, .delay = 1s, .lasts = 23s}},
                         .eviction_grace = 40s}});
    EXPECT_TRUE(outcome.violation && outcome.violation->property == Property::shutdown_in_time);
}

}  // namespace scout::simulation::scripted::known_limits_test
