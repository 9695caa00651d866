// SPDX-License-Identifier: Apache-2.0
// Compares today's defaults with 0.9.0's behaviour on the same scenarios.
#include <cstdint>
#include <iostream>
#include <string>

#include <gtest/gtest.h>

#include "simulation/scenario/play.h"
#include "simulation/scenario/random_scenario.h"

namespace scout::simulation::baseline_test {
namespace {

struct Totals {
    std::uint64_t now = 0;
    std::uint64_t as_released = 0;
};

Totals compare(Install install, const std::string& counter, std::uint64_t seeds) {
    Totals totals;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        if (auto scenario = random_scenario(seed, install); scenario.install == install) {
            totals.now += play(scenario).coverage[counter];
            scenario.install = Install::as_released;
            totals.as_released += play(scenario).coverage[counter];
        }
    }
    std::cout << counter << ": " << totals.now << ", as released: " << totals.as_released << '\n';
    return totals;
}

void expect_no_regression(std::uint64_t seeds) {
    const auto migrated = compare(Install::current, "guest_arrived", seeds);
    EXPECT_GE(100 * migrated.now, 95 * migrated.as_released);
    const auto lost = compare(Install::upgraded, "worse_than_stock", seeds);
    EXPECT_LE(lost.now, lost.as_released);
    EXPECT_GT(lost.as_released, 0U);
}

TEST(Baseline, AsManyVmsMigrateAndOlderHooksLoseNoMore) {
    expect_no_regression(100);
}

TEST(LongBaseline, AsManyVmsMigrateAndOlderHooksLoseNoMore) {
    expect_no_regression(1000);
}

}  // namespace
}  // namespace scout::simulation::baseline_test
