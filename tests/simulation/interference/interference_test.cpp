// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "simulation/interference/play_interference.h"

namespace scout::simulation::interference_test {
namespace {

TEST(InterferenceTest, TheFirstSeedsReachEveryCheck) {
    std::set<std::string> missing{"guest_arrived",       "veto",
                                  "kill_agent",          "kill_leader",
                                  "change_mode",         "migrate",
                                  "shorten_grace",       "node_shutdown",
                                  "drain_taint",         "command escalate",
                                  "command touch",       "late marks",
                                  "late migrations",     "kept reserves",
                                  "slow aborts",         "replaced evacuations",
                                  "hopeless migrations", "withdrawals",
                                  "expired stops"};
    for (std::uint64_t seed = 1; seed <= 100 && !missing.empty(); ++seed) {
        const auto outcome = play_interference(seed, Install::as_released);
        if (outcome.violation) {
            ADD_FAILURE() << "seed " << seed << " violates " << to_string(*outcome.violation);
        }
        std::erase_if(missing,
                      [&outcome](const auto& name) { return outcome.coverage.contains(name); });
    }
    EXPECT_EQ(missing, std::set<std::string>{});
}

}  // namespace
}  // namespace scout::simulation::interference_test
