// SPDX-License-Identifier: Apache-2.0
#include <cstdint>

#include "simulation/scenario/deployment.h"
#include "simulation/scenario/log_capture.h"
#include "simulation/scripted/script.h"

namespace scout::simulation::scripted::reconnect_test {

/// Each seed gives the agents other back-offs, and the Service other choices.
struct Reconnect : testing::TestWithParam<std::uint64_t> {
    void SetUp() override {
        trace.subscribe([this](const Event& event) {
            exclusions += event.what == node_excluded ? 1 : 0;
            migrations += event.what == migration_created ? 1 : 0;
        });
        scheduler.run_for(30s);
    }

    Scheduler scheduler{GetParam()};
    Trace trace{scheduler, false};
    LogCapture logs{scheduler, trace};
    unsigned exclusions = 0;
    unsigned migrations = 0;
    Scenario scenario{.seed = GetParam(), .cluster = {.nodes = {"n1", "n2", "n3", "n4"}}};
    Deployment deployment{scheduler, trace, scenario};
};

TEST_P(Reconnect, AFailoverExcludesNoNode) {
    scheduler.after(3s, deployment.inject({.action = kill_leader}, "n1"));
    scheduler.run_for(50s);
    EXPECT_EQ(exclusions, 0U);
}

TEST_P(Reconnect, NorIfTheAgentHasJustStarted) {
    scheduler.after(3s, deployment.inject({.action = kill_leader}, "n1"));
    for (const auto& node : scenario.cluster.nodes) {
        scheduler.after(1s, deployment.inject({.action = kill_agent}, node));
    }
    scheduler.run_for(50s);
    EXPECT_EQ(exclusions, 0U);
}

TEST_P(Reconnect, AStopEndsTheBackOff) {
    deployment.model().add_vm({.name = "a", .node = "n1"});
    deployment.network().reaches_standby = false;
    for (int i = 0; i < 4; ++i) {
        scheduler.run_for(12s);
        deployment.network().reset("agent-n1");
    }
    scheduler.run_for(500ms);
    deployment.model().delete_pod("a");
    scheduler.run_for(4s);
    EXPECT_EQ(migrations, 1U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Reconnect, testing::Range<std::uint64_t>(1, 5));

}  // namespace scout::simulation::scripted::reconnect_test
