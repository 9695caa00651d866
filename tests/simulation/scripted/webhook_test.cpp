// SPDX-License-Identifier: Apache-2.0
// A replica freezes while the guest has moved, but the VMI still names the old node.
#include <utility>
#include <vector>

#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::webhook_test {
namespace {

/// The Service picks a replica at random, so only some seeds call the frozen one.
void expect_survival(Duration report_time, std::vector<Step> steps) {
    const VmSpec vm{
        .name = "a", .node = "n1", .report_time = report_time, .source_exit_time = 200ms};
    Scenario scenario{.faults = {.vms = {vm}, .steps = std::move(steps)}};
    for (; scenario.seed < 16; ++scenario.seed) {
        ASSERT_TRUE(passes(scenario));
    }
}

TEST(FrozenReplica, TheVmSurvivesTheDeletionOfItsSourcePod) {
    expect_survival(8s, {{.action = delete_pod},
                         {.action = pause_leader, .after = copy_started, .lasts = 20s}});
}

TEST(FrozenReplica, TheVmSurvivesAnUnreportedStart) {
    expect_survival(20s,
                    {{.action = evict},
                     {.action = pause_virt_api, .after = copy_started, .lasts = 13s},
                     {.action = pause_leader, .after = copy_started, .delay = 12s, .lasts = 20s}});
}

}  // namespace
}  // namespace scout::simulation::scripted::webhook_test
