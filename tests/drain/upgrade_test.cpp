// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "drain/gates.h"
#include "tests/drain/scenario.h"
#include "tests/drain/simulation.h"

namespace scout::drain::simulation {
namespace {

/// SCOUT_SEED runs one seed alone, and prints its trace.
std::map<std::string, int> run_seeds(unsigned first, unsigned count,
                                     Scenario (*make)(unsigned) = scenario_of) {
    const char* chosen = std::getenv("SCOUT_SEED");
    if (chosen != nullptr) {
        const std::string_view text = chosen;
        std::from_chars(text.begin(), text.end(), first);
        count = 1;
    }
    std::map<std::string, int> counts;
    for (auto seed = first; seed < first + count; ++seed) {
        const auto report = simulate(make(seed));
        EXPECT_EQ(report.harms, Names{}) << "SCOUT_SEED=" << seed;
        std::cout << (chosen == nullptr ? "" : report.trace);
        for (const auto& [what, number] : report.counts) {
            counts[what] += number;
        }
    }
    std::cout << testing::PrintToString(counts) << '\n';
    return counts;
}

TEST(SimulatedUpgrades, DoNoHarm) {
    auto counts = run_seeds(0, 20);
    EXPECT_GT(counts["completed"], 10);
    EXPECT_GT(counts["kills"], 0);
    EXPECT_GT(counts["losses"], 0);
}

TEST(SimulatedUpgrades, AccountForAVmThatStartsAfterTheCommand) {
    EXPECT_EQ(run_seeds(357, 1)["completed"], 1);
}

TEST(SimulatedUpgrades, FindAVmThatStartedAndDiedBetweenTwoRuns) {
    EXPECT_GT(run_seeds(587, 1)["losses"], 0);
}

TEST(SimulatedUpgrades, ReportAPauseThatOnlyTheWatchSaw) {
    auto report = simulate({.vms = 1, .pauses_briefly = true});
    EXPECT_EQ(report.harms, Names{}) << report.trace;
    EXPECT_GT(report.counts["losses"], 0);
}

TEST(ManySimulatedUpgrades, DoNoHarm) {
    EXPECT_GT(run_seeds(0, 1000)["completed"], 500);
}

TEST(SimulatedUpgrades, KeepToTheirWindows) {
    auto counts = run_seeds(0, 20, windowed_scenario_of);
    EXPECT_GT(counts["completed"], 10);
    EXPECT_GT(counts["windows"], 10);
}

TEST(ManySimulatedUpgrades, KeepToTheirWindows) {
    auto counts = run_seeds(0, 300, windowed_scenario_of);
    EXPECT_GT(counts["completed"], 150);
    EXPECT_GT(counts["windows"], 150);
}

TEST(SimulatedUpgrades, OneSeedGivesOneTrace) {
    EXPECT_EQ(simulate(scenario_of(7)).trace, simulate(scenario_of(7)).trace);
}

/// The search begins at a seed that is known to need the gate, which only saves time.
TEST(SimulatedUpgrades, NeedEachGate) {
    const std::map<std::string_view, std::pair<const char*, unsigned>> harms{
        {"empty-node", {"command-beside-vm", 9}}, {"vm-loss", {"went-on-after-loss", 4}},
        {"vm-data", {"data-destroyed", 21}},      {"bare-pods", {"bare-pod-evicted", 31}},
        {"repeat", {"second-reboot", 1}},         {"quorum", {"quorum", 61}},
        {"nodes-down", {"too-many-down", 11}},    {"longhorn", {"no-replica", 0}},
        {"ceph", {"two-osds-down", 39}},          {"reboot", {"reboot-hit-vm", 0}},
        {"node-ready", {"returned-unready", 1}},  {"devices", {"returned-without-devices", 1}}};
    for (const auto& gate : all_gates()) {
        auto [harm, seed] = harms.at(gate.name);
        for (; seed < 1000; ++seed) {
            auto scenario = scenario_of(seed);
            scenario.waived.emplace(gate.name);
            if (simulate(scenario).harms.contains(harm)) {
                break;
            }
        }
        std::cout << gate.name << ": seed " << seed << '\n';
        EXPECT_LT(seed, 1000U) << "no upgrade needs the gate " << gate.name;
    }
}

}  // namespace
}  // namespace scout::drain::simulation
