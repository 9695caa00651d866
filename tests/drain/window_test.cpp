// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "drain/settings.h"
#include "drain/timing.h"
#include "tests/drain/scenario.h"
#include "tests/drain/simulation.h"
#include "tests/drain/world.h"

namespace scout::drain::simulation::window_test {
namespace {

using namespace std::chrono_literals;

/// The exit code, the reason and the number of returned nodes of each run.
using Ends = std::vector<std::tuple<int, std::string, int>>;

Report harmless(const Scenario& scenario) {
    auto report = simulate(scenario);
    EXPECT_EQ(report.harms, Names{}) << report.trace;
    return report;
}

Ends ends_of(const Report& report) {
    Ends out;
    for (const auto& run : report.runs) {
        out.emplace_back(run.exit_code, run.reason, run.nodes);
    }
    return out;
}

TEST(StepEstimates, BeginWithTheForecastAndTheNodeTime) {
    const auto estimate = estimate_step({}, 1, 300s, 10min);
    EXPECT_EQ(estimate.drain, 300s);
    EXPECT_EQ(estimate.node, 10min);
}

TEST(StepEstimates, RiseAfterOneSlowStep) {
    const Timings slow{{.forecast_seconds = 240, .drain_seconds = 540, .node_seconds = 900}};
    EXPECT_EQ(estimate_step(slow, 1, 240s, 10min).total(), 540s + 900s);
    EXPECT_EQ(estimate_step(slow, 1, 480s, 10min).drain, 1020s);
}

TEST(StepEstimates, FallAfterThreeFastStepsOfThatSize) {
    Timings fast(2, {.forecast_seconds = 300, .drain_seconds = 140, .node_seconds = 200});
    EXPECT_EQ(estimate_step(fast, 1, 300s, 10min).total(), 900s);
    add_timing(fast, {.forecast_seconds = 300, .drain_seconds = 140, .node_seconds = 100});
    EXPECT_EQ(estimate_step(fast, 1, 300s, 10min).total(), 150s + 200s);
    EXPECT_EQ(estimate_step(fast, 2, 300s, 10min).total(), 900s);
}

TEST(StepEstimates, ForgetASlowStepAfterFiveOthers) {
    Timings timings{{.node_seconds = 5000}};
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(estimate_step(timings, 1, 0s, std::nullopt).node, 5000s);
        add_timing(timings, {.node_seconds = 100});
    }
    EXPECT_EQ(estimate_step(timings, 1, 0s, std::nullopt).node, 100s);
}

TEST(StepEstimates, SurviveAnyStoredNumber) {
    constexpr auto huge = std::numeric_limits<std::int64_t>::max();
    const Timings odd{{.forecast_seconds = -60, .drain_seconds = huge, .node_seconds = huge}};
    EXPECT_GT(estimate_step(odd, 1, 300s, 1s).total(), 24h);
}

TEST(SimulatedWindows, ALongWindowHoldsTheWholeUpgrade) {
    EXPECT_EQ(ends_of(harmless({.window = 10'000, .node_time = 40})), (Ends{{0, "", 3}}));
}

TEST(SimulatedWindows, TheSameCommandGoesOnInTheNextWindow) {
    const auto report = harmless({.vms = 1, .unmovable = 1, .window = 1010, .node_time = 1000});
    EXPECT_EQ(ends_of(report), (Ends{{3, "window-ended", 1}, {3, "window-ended", 1}, {0, "", 1}}));
}

/// After the first window, the VMs have restarted and their Events have expired.
TEST(SimulatedWindows, ARestartBetweenTwoWindowsIsNoLoss) {
    auto report = harmless({.vms = 6, .window = 90, .node_time = 40});
    EXPECT_GT(report.counts["windows"], 0);
    EXPECT_EQ(report.runs.back().exit_code, 0);
}

TEST(SimulatedWindows, AStepOfTwoNodesIsFinishedTogether) {
    const auto report = harmless(
        {.nodes = 4, .vms = 1, .unmovable = 1, .at_once = 2, .window = 1010, .node_time = 1000});
    EXPECT_EQ(ends_of(report), (Ends{{3, "window-ended", 2}, {0, "", 2}}));
}

TEST(SimulatedWindows, ANodeThatOverrunsIsFinishedAndCorrectsTheNextWindow) {
    const auto report = harmless(
        {.vms = 1, .unmovable = 1, .style = Style::restarts_kubelet, .window = 20, .node_time = 1});
    ASSERT_GT(report.runs.size(), 2U);
    EXPECT_EQ(ends_of(report)[0], (std::tuple{3, "window-ended", 1}));
    EXPECT_LT(report.runs[0].seconds_left, 0);
    // The user doubles the window after this refusal.
    EXPECT_EQ(report.runs[1].reason, "window-too-short");
    EXPECT_GE(report.runs[2].estimates.at(0), settle_seconds);
}

TEST(SimulatedWindows, MeasuredStepsReplaceALongNodeTime) {
    const auto report =
        harmless({.nodes = 6, .vms = 1, .unmovable = 1, .window = 1010, .node_time = 1000});
    EXPECT_EQ(ends_of(report), (Ends{{3, "window-ended", 1}, {3, "window-ended", 1}, {0, "", 4}}));
}

TEST(SimulatedWindows, AWaitAtAGateUsesTheWindow) {
    const auto report =
        harmless({.control_plane = 3, .window = 1010, .node_time = 1000, .down_at_start = 60});
    EXPECT_EQ(ends_of(report).at(0), (std::tuple{1, "window-too-short", 0}));
    EXPECT_EQ(report.runs.at(0).seconds_left, 999);
}

TEST(SimulatedWindows, ANodeThatAKilledRunHasLeftIsFinishedInAnyWindow) {
    const auto report =
        harmless({.unmovable = 3, .window = 1, .node_time = 1000, .is_killed_after_cordon = true});
    EXPECT_EQ(ends_of(report).at(1), (std::tuple{3, "window-ended", 1}));
}

}  // namespace
}  // namespace scout::drain::simulation::window_test
