// SPDX-License-Identifier: Apache-2.0
// The races that 0.8.0 fixed. README.md names the fix without which each test fails.
#include <gtest/gtest.h>

#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::races_test {

TEST(Race, ARetryKeepsItsSlot) {
    EXPECT_TRUE(passes(
        {.cluster = {.slots_per_node = 1},
         .quiet =
             {.vms = {{.name = "a", .node = "n1", .failing_copies = 1},
                      {.name = "b", .node = "n1", .grace = 120s, .copy_time = 30s}},
              .steps =
                  {{.action = evict},
                   {.action = evict, .vm = "b", .after = migration_ended, .of = "a", .delay = 3s}}},
         .must_survive = {"a", "b"}}));
}

TEST(Race, AnUnreportedStopIsReleased) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a", .node = "n1", .prestop = false}},
                           .steps = {{.action = kill_leader, .lasts = 30s},
                                     {.action = evict, .delay = 1s},
                                     {.action = kill_agent, .delay = 10s, .lasts = 35s}}}}));
}

TEST(Race, TwoRetriesUseTwoSlots) {
    const VmSpec urgent{.name = "a",
                        .node = "n1",
                        .memory_mib = 64,
                        .failing_copies = 1,
                        .failure_time = 1s,
                        .earlier_failures = 5,
                        .failed_target_time = 15s};
    auto large = urgent;
    large.name = "b";
    large.grace = 45s;
    large.copy_time = 38s;
    large.failed_target_time = 1s;
    EXPECT_TRUE(
        passes({.quiet = {.vms = {urgent, large},
                          .steps = {{.action = evict}, {.action = evict, .vm = "b", .delay = 1s}}},
                .must_survive = {"a", "b"}}));
}

TEST(Race, ALiveAgentMayReconnect) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a",
                                    .node = "n1",
                                    .prestop = false,
                                    .memory_mib = 64,
                                    .target_start_time = 100s}},
                           .steps = {{.action = evict, .delay = 8s},
                                     {.action = pause_leader, .delay = 24s, .lasts = 29s}}}}));
}

TEST(Race, ANewLeaderCancelsAtTheDeadline) {
    EXPECT_TRUE(passes(
        {.cluster = {.plugins = false},
         .faults = {.vms = {{.name = "a", .node = "n1", .memory_mib = 64, .copy_time = 100s}},
                    .steps = {{.action = evict},
                              {.action = kill_leader, .delay = 28s, .lasts = 30s},
                              {.action = pause_agent, .delay = 30s, .lasts = 35s}}}}));
}

TEST(Race, ANewLeaderSkipsWaitingMigrations) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a", .node = "n1", .target_start_time = 100s}},
                           .steps = {{.action = evict},
                                     {.action = pause_leader, .delay = 10s, .lasts = 29s}}}}));
}

TEST(Race, ALeaseEndsAtTheDeadline) {
    EXPECT_TRUE(
        passes({.cluster = {.plugins = false},
                .faults = {.vms = {{.name = "a",
                                    .node = "n1",
                                    .memory_mib = 64,
                                    .copy_time = 100s,
                                    .abort_time = 3s}},
                           .steps = {{.action = evict},
                                     {.action = pause_agent, .delay = 49'500ms, .lasts = 35s}}}}));
}

TEST(Race, ALeaseStaysLongInPostCopy) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a",
                                    .node = "n1",
                                    .memory_mib = 64,
                                    .copy_time = 100s,
                                    .final_copy_time = 18s,
                                    .post_copy_after = 30s}},
                           .steps = {{.action = evict},
                                     {.action = pause_agent, .delay = 49s, .lasts = 5s}}}}));
}

TEST(Race, AnOutageHidesTheStart) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a",
                                    .node = "n1",
                                    .prestop = false,
                                    .target_start_time = 12s,
                                    .report_time = 12s}},
                           .steps = {{.action = evict},
                                     {.action = kill_agent, .after = handed_off, .lasts = 35s},
                                     {.action = kill_api, .after = copy_started, .lasts = 19s}}}}));
}

TEST(Race, AStaleCacheKeepsTheSourcePod) {
    EXPECT_TRUE(
        passes({.faults = {.vms = {{.name = "a", .node = "n1"}},
                           .steps = {{.action = delete_pod},
                                     {.action = partition_api, .delay = 2s, .lasts = 15s}}}}));
}

TEST(Race, AnUnseenTargetPodHasNotEnded) {
    EXPECT_TRUE(passes(
        {.faults = {.vms = {{.name = "a", .node = "n1"}},
                    .steps = {{.action = delete_pod},
                              {.action = stall_pod_watches, .after = stop_began, .lasts = 30s}}}}));
}

TEST(Race, TheFinalDeletionIsNoDeadline) {
    EXPECT_TRUE(passes({.seed = 95,
                        .faults = {.vms = {{.name = "a",
                                            .node = "n1",
                                            .target_start_time = 3s,
                                            .prepare_time = 767ms,
                                            .copy_time = 1659ms,
                                            .report_time = 100ms,
                                            .source_exit_time = 200ms}},
                                   .steps = {{.action = delete_pod, .delay = 8s},
                                             {.action = stall_kubevirt_watches,
                                              .after = copy_started,
                                              .delay = 731ms,
                                              .lasts = 33s}}}}));
}

TEST(Race, AVmReturnsToItsOldLauncher) {
    EXPECT_TRUE(passes(
        {.cluster = {.folder_removal_time = 60s},
         .quiet =
             {.vms = {{.name = "a", .node = "n1", .source_exit_time = 200ms}},
              .steps = {{.action = evict},
                        {.action = evict, .after = migration_ended, .delay = 1s},
                        {.action = evict, .after = migration_ended, .occurrence = 2, .delay = 2s}}},
         .must_survive = {"a"}}));
}

}  // namespace scout::simulation::scripted::races_test
