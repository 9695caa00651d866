// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <utility>

#include "simulation/scenario/deployment.h"
#include "simulation/scenario/log_capture.h"
#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::leader_test {

/// The migration is cancelled 47 s after the deletion, and the guest's deadline is 3 s later.
Scenario late_migration(Duration abort_time, Step fault) {
    return {.faults = {.vms = {{.name = "a",
                                .node = "n1",
                                .memory_mib = 64,
                                .copy_time = 100s,
                                .abort_time = abort_time}},
                       .steps = {{.action = delete_pod}, std::move(fault)}}};
}

TEST(HungAgent, TheLeaderLeavesTheAbortItsPlannedTime) {
    EXPECT_TRUE(passes(late_migration(3s, {.action = pause_agent, .delay = 46s, .lasts = 30s})));
}

TEST(HungAgent, TheLeaderCancelsForAnAgentThatHangsAtTheLastMoment) {
    EXPECT_TRUE(
        passes({.cluster = {.plugins = false},
                .latency = 20ms,
                .faults = {.vms = {{.name = "a",
                                    .node = "n1",
                                    .memory_mib = 64,
                                    .target_start_time = 3s,
                                    .prepare_time = 828ms,
                                    .copy_time = 100s,
                                    .abort_time = 3s}},
                           .steps = {{.action = evict, .delay = 9639ms},
                                     {.action = pause_agent, .delay = 56627ms, .lasts = 34s}}}}));
}

TEST(HungAgent, TheLeaderReleasesAStopThatWasGivenUp) {
    EXPECT_TRUE(
        passes(late_migration(500ms, {.action = pause_agent, .delay = 47'800ms, .lasts = 30s})));
}

TEST(HungAgent, AShortStallExcludesNoNode) {
    auto outcome = play(late_migration(3s, {.action = pause_agent, .delay = 48s, .lasts = 1s}));
    EXPECT_FALSE(outcome.violation);
    EXPECT_EQ(outcome.coverage["node_excluded"], 0U);
}

TEST(HungAgent, AGuestThatIsShuttingDownCostsNoOtherVmItsHold) {
    VmSpec slow{.name = "a", .node = "n1", .prestop = false};
    slow.migratable = false;
    slow.grace = 120s;
    slow.shutdown_time = 55s;
    VmSpec waiting{.name = "b", .node = "n1", .prestop = false};
    waiting.grace = 120s;
    waiting.target_start_time = 60s;
    auto outcome = play({.faults = {.vms = {slow, waiting},
                                    .steps = {{.action = evict},
                                              {.action = delete_pod, .vm = "b"},
                                              {.action = pause_agent, .delay = 46s, .lasts = 4s}},
                                    .eviction_grace = 60s}});
    EXPECT_FALSE(outcome.violation);
    EXPECT_EQ(outcome.coverage["node_excluded"], 0U);
    EXPECT_EQ(outcome.coverage["guest_arrived"], 1U);
}

TEST(NewLeader, CancelsAMigrationThatStartsWhileItWaitsForTheAgent) {
    EXPECT_TRUE(
        passes({.cluster = {.slots_per_node = 1, .plugins = false},
                .faults = {.vms = {{.name = "a", .node = "n1", .memory_mib = 64, .copy_time = 100s},
                                   {.name = "b",
                                    .node = "n1",
                                    .target_start_time = 2s,
                                    .prepare_time = 653ms,
                                    .copy_time = 42s}},
                           .steps = {{.action = delete_pod, .delay = 9617ms},
                                     {.action = cut_leader_from_api, .delay = 39s, .lasts = 27s},
                                     {.action = kill_agent, .delay = 47s, .lasts = 22s},
                                     {.action = delete_pod, .vm = "b", .delay = 14s}}}}));
}

TEST(NewLeader, StopsItsTakeoverIfItsLeaseExpiresDuringAPause) {
    EXPECT_TRUE(passes({.faults = {.vms = {{.name = "a", .node = "n1", .schedulable = false}},
                                   .steps = {{.action = delete_pod, .delay = 13s},
                                             {.action = pause_leader,
                                              .after = migration_created,
                                              .delay = 582ms,
                                              .lasts = 21s},
                                             {.action = pause_api, .delay = 9s, .lasts = 15245ms}},
                                   .eviction_grace = 40s}}));
}

TEST(RollingUpdate, TheNextAgentKeepsTheHold) {
    Scheduler scheduler{1};
    Trace trace{scheduler, false};
    const LogCapture logs{scheduler, trace};
    std::map<Happened, unsigned> counts;
    trace.subscribe([&counts](const Event& event) { ++counts[event.what]; });
    const Scenario scenario;
    Deployment deployment{scheduler, trace, scenario};
    scheduler.run_for(30s);
    deployment.model().add_vm({.name = "a", .node = "n1", .memory_mib = 64, .copy_time = 20s});
    scheduler.run_for(5s);
    deployment.model().delete_pod("a");
    scheduler.run_for(2s);
    deployment.agent("n1").replace();
    scheduler.run_for(60s);
    EXPECT_EQ(counts[hook_lapsed], 0U);
    EXPECT_EQ(counts[migration_created], 1U);
    EXPECT_EQ(counts[vmi_switched], 1U);
}

}  // namespace scout::simulation::scripted::leader_test
