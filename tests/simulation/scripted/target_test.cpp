// SPDX-License-Identifier: Apache-2.0
// Cancelling a migration that has been handed off, but whose VMI shows no start.
#include "simulation/scenario/dice.h"
#include "simulation/scenario/shrink.h"
#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::target_test {
namespace {

TEST(TargetPodTest, TheLeaderSparesAGuestWhoseArrivalAnOutageHides) {
    const VmSpec vm{.name = "a",
                    .node = "n1",
                    .target_start_time = 37s,
                    .prepare_time = 600ms,
                    .copy_time = 1200ms,
                    .report_time = 16s,
                    .source_exit_time = 200ms};
    EXPECT_TRUE(passes(
        {.faults = {
             .vms = {vm},
             .steps = {
                 {.action = delete_pod},
                 {.action = pause_virt_api, .after = copy_started, .lasts = 13s},
                 {.action = kill_agent, .after = copy_started, .delay = 700ms, .lasts = 60s}}}}));
}

TEST(TargetPodTest, ATargetThatIsNeverPreparedDelaysNoShutdown) {
    for (const bool prestop : {true, false}) {
        const VmSpec vm{.name = "a", .node = "n1", .prestop = prestop, .prepare_time = 1h};
        EXPECT_TRUE(passes({.faults = {.vms = {vm}, .steps = {{.action = evict}}}}));
    }
}

/// Sweeps the copy's start from before the guest's deadline until shortly before it is killed.
void sweep_late_start(VmSpec vm, bool agent_dies) {
    for (const Duration offset : {-3s, 0s, 1s, 6s}) {
        vm.prepare_time = deadline_of(vm) + offset - vm.target_start_time;
        Scenario scenario{.faults = {.vms = {vm}, .steps = {{.action = evict}}}};
        if (agent_dies) {
            // A known limit: a copy that starts just before the hook's lease ends delays the power
            // button by its abort.
            if (vm.prestop && offset == 0s) {
                scenario.faults.vms.front().abort_time = 1s;
            }
            scenario.faults.steps.push_back(
                {.action = kill_agent, .delay = deadline_of(vm) - 10s, .lasts = 25s});
        }
        auto outcome = play(scenario);
        EXPECT_TRUE(!outcome.violation && outcome.coverage["guest_killed"] == 0)
            << to_literal(scenario) << (outcome.violation ? to_string(*outcome.violation) : "");
    }
}

TEST(TargetPodTest, ACancelledMigrationThatStartsLateGetsNoGuestKilled) {
    for (const bool prestop : {true, false}) {
        for (const auto copy : {2s, 100s}) {
            const VmSpec vm{.name = "a",
                            .node = "n1",
                            .prestop = prestop,
                            .memory_mib = 64,
                            .shutdown_time = 8s,
                            .copy_time = copy,
                            .abort_time = 2500ms};
            sweep_late_start(vm, false);
            sweep_late_start(vm, true);
        }
    }
}

}  // namespace
}  // namespace scout::simulation::scripted::target_test
