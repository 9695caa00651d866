// SPDX-License-Identifier: Apache-2.0
// Scenarios in which 0.9.0 kills a guest that stock KubeVirt shuts down cleanly.
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::never_worse_test {
namespace {

/// Its migration looks on time, but never ends. Its guest needs 40 of its 60 seconds.
VmSpec late_vm() {
    return {.name = "a",
            .node = "n1",
            .grace = 60s,
            .memory_mib = 64,
            .shutdown_time = 40s,
            .copy_time = 1h,
            .abort_time = 2s};
}

void expect_cured(const VmSpec& vm, std::vector<Step> faults, std::chrono::seconds cap = 600s) {
    faults.push_back({.action = evict, .delay = 5s});
    Scenario scenario{.faults = {.vms = {vm}, .steps = std::move(faults), .eviction_grace = cap}};
    EXPECT_EQ(play(scenario).coverage["worse_than_stock"], 1U);
    scenario.install = current;
    EXPECT_TRUE(passes(scenario));
    EXPECT_EQ(play(scenario).coverage["guest_shut_down"], 1U);
}

TEST(NeverWorse, TheCopyIsLate) {
    expect_cured(late_vm(), {});
}

TEST(NeverWorse, TheTargetHangs) {
    auto vm = late_vm();
    vm.target_start_time = 1h;
    expect_cured(vm, {});
}

TEST(NeverWorse, EverythingDiesDuringTheCopy) {
    expect_cured(late_vm(),
                 {{.action = kill_scout, .after = copy_started, .delay = 1s, .lasts = 150s},
                  {.action = kill_api, .after = copy_started, .delay = 1s, .lasts = 150s}});
}

TEST(NeverWorse, TheAgentHangsAtTheDeadline) {
    expect_cured(late_vm(), {{.action = pause_agent, .delay = 80'500ms, .lasts = 30s}});
}

TEST(NeverWorse, TheLeaderDiesBeforeItRecordsTheDeadline) {
    expect_cured(late_vm(), {{.action = kill_leader, .after = migration_created, .lasts = 30s},
                             {.action = kill_agent, .after = handed_off, .lasts = 150s}});
}

TEST(NeverWorse, TheLeaderCannotCancelWithoutVirtApi) {
    expect_cured(late_vm(), {{.action = kill_agent, .delay = 70s, .lasts = 90s},
                             {.action = pause_virt_api, .delay = 74s, .lasts = 80s}});
}

TEST(NeverWorse, OnlyTheDeadAgentKnowsTheKubeletsCap) {
    expect_cured(late_vm(),
                 {{.action = kill_agent, .delay = 3s, .lasts = 60s},
                  {.action = cut_leader_from_api, .delay = 1s, .lasts = 23s}},
                 45s);
}

TEST(NeverWorse, TheCapLeavesAWindowsGuestNoTimeToMigrate) {
    auto vm = late_vm();
    vm.grace = 1h;
    vm.shutdown_time = 298s;
    expect_cured(vm, {}, 300s);
}

TEST(NeverWorse, AMigrationFromBeforeTheStopKeepsItsTime) {
    auto vm = late_vm();
    vm.copy_time = 68s;
    EXPECT_TRUE(passes({.faults = {.vms = {vm},
                                   .steps = {{.action = migrate},
                                             {.action = evict, .after = copy_started, .delay = 2s}},
                                   .eviction_grace = 70s},
                        .must_survive = {"a"},
                        .install = current}));
}

TEST(NeverWorse, AMigrationOutlivesAllOfVirtScout) {
    auto vm = late_vm();
    vm.copy_time = 60s;
    EXPECT_TRUE(
        passes({.faults = {.vms = {vm},
                           .steps = {{.action = delete_pod},
                                     {.action = kill_scout, .after = handed_off, .lasts = 150s}}},
                .must_survive = {"a"},
                .install = current}));
}

}  // namespace
}  // namespace scout::simulation::scripted::never_worse_test
