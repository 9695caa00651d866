// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/play.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>

#include <boost/describe/enumerators.hpp>
#include <boost/mp11/algorithm.hpp>
#include <gtest/gtest.h>

#include "simulation/scenario/random_scenario.h"
#include "simulation/scenario/shrink.h"

namespace scout::simulation::play_test {
namespace {

using namespace std::chrono_literals;

TEST(PlayTest, OneSeedGivesOneTrace) {
    std::set<std::uint64_t> digests;
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        const auto digest = play(random_scenario(seed)).digest;
        EXPECT_EQ(play(random_scenario(seed), true).digest, digest) << "seed " << seed;
        digests.insert(digest);
    }
    EXPECT_EQ(digests.size(), 5U);
}

TEST(PlayTest, ARunReportsAVmThatIsNotSaved) {
    const auto outcome = play({.quiet = {.vms = {{.name = "a", .node = "n1", .copy_time = 100s}},
                                         .steps = {{.action = Action::evict}}},
                               .must_survive = {"a"}});
    EXPECT_EQ(outcome.violation.value_or(Violation{}).property, Property::quiet_saves);
}

TEST(PlayTest, SeedsUseEveryAction) {
    std::set<Action> used;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        for (const auto scenario = random_scenario(seed);
             const auto& step : scenario.faults.steps) {
            used.insert(step.action);
        }
    }
    boost::mp11::mp_for_each<boost::describe::describe_enumerators<Action>>(
        [&used](auto action) { EXPECT_TRUE(used.contains(action.value)) << action.name; });
}

TEST(PlayTest, ShrinkingKeepsOnlyWhatFails) {
    auto scenario = random_scenario(1);
    scenario.install = Install::as_released;
    scenario.faults.steps.push_back({.action = Action::kill_api, .lasts = 99'200ms, .reset = true});
    const auto small = shrink(scenario, [](const Scenario& each) {
        return std::ranges::any_of(each.faults.steps,
                                   [](const Step& step) { return step.lasts > 90s; });
    });
    EXPECT_EQ(to_literal(small), R"({.faults = {.vms = {{.name = "a", .node = "n1"}}, )"
                                 R"(.steps = {{.action = kill_api, .lasts = 99s}}}})");
}

}  // namespace
}  // namespace scout::simulation::play_test
