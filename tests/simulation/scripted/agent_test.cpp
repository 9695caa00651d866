// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::agent_test {
namespace {

const VmSpec slow{.name = "a", .node = "n1", .memory_mib = 64, .copy_time = 100s};

TEST(ScriptedAgentTest, AVmIsSavedWhileItsPreviousSourcePodStillRuns) {
    EXPECT_TRUE(
        passes({.quiet = {.vms = {{.name = "a", .node = "n1", .report_time = 100ms}},
                          .steps = {{.action = evict},
                                    {.action = evict, .after = migration_ended, .delay = 804ms}}},
                .must_survive = {"a"}}));
}

TEST(ScriptedAgentTest, ARestartedAgentAbortsAfterItsGuessOfTheLaunchersLimit) {
    EXPECT_FALSE(
        play({.faults = {.vms = {slow},
                         .steps = {{.action = evict, .delay = 5s},
                                   {.action = kill_leader, .delay = 30s, .lasts = 23s},
                                   {.action = kill_agent, .delay = 32s, .lasts = 20744ms}}}})
            .violation);
}

TEST(ScriptedAgentTest, AnAgentThatRestartsWithoutALeaderAbortsASlowMigration) {
    EXPECT_TRUE(passes({.faults = {.vms = {slow},
                                   .steps = {{.action = evict},
                                             {.action = partition_api, .delay = 20s, .lasts = 50s},
                                             {.action = kill_agent, .delay = 35s, .lasts = 2s}}}}));
}

TEST(ScriptedAgentTest, AfterAPauseSigtermCountsFromTheEndOfTheLease) {
    EXPECT_TRUE(passes({.faults = {.vms = {slow},
                                   .steps = {{.action = pause_agent, .delay = 11s, .lasts = 16s},
                                             {.action = kill_leader, .lasts = 34s},
                                             {.action = evict, .delay = 5s}}}}));
}

TEST(ScriptedAgentTest, AnotherVmsHookCallDoesNotDateTheStopOfAMigratingVm) {
    auto migrating = slow;
    migrating.node = "n2";
    migrating.prestop = false;
    migrating.target_start_time = 1166ms;
    migrating.prepare_time = 614ms;
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "c", .node = "n2", .prestop = false}, migrating},
                           .steps = {{.action = evict, .vm = "c", .delay = 15s},
                                     {.action = evict, .delay = 5354ms},
                                     {.action = migrate, .delay = 3254ms}}}}));
}

}  // namespace
}  // namespace scout::simulation::scripted::agent_test
