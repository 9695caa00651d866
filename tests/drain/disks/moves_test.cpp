// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/drain/disks/trial.h"

namespace scout::drain::disk_simulation {

namespace {

using Counts = std::map<std::string, int>;

constexpr unsigned shards = 4;

std::optional<unsigned> number_in(const char* variable) {
    const char* text = std::getenv(variable);
    if (text == nullptr) {
        return std::nullopt;
    }
    unsigned number = 0;
    std::from_chars(text, text + std::strlen(text), number);
    return number;
}

void move_one(Trial& trial) {
    auto& vm = trial.vms.at("vm0");
    migrate(trial, vm, true);
    if (vm.newest.front() != "vm0-d0") {
        trial.count("moved-" + trial.layout.strategy);
        trial.count(trial.layout.disks > 1 ? "moved-several" : "moved-one");
        trial.count(trial.layout.has_templates ? "moved-template" : "moved-claim");
        trial.count(trial.storage.claims.at(vm.newest.front()).is_shared
                        ? "moved-shared"
                        : "moved-" + trial.layout.storage_class);
    } else if (trial.must_complete()) {
        trial.harm("incomplete", vm.name);
    }
    trial.check_end();
}

/// Only the first failure prints its trace.
void tally(const Trial& trial, unsigned seed, Counts& counts) {
    if (number_in("SCOUT_SEED") || (!trial.harms.empty() && !testing::Test::HasFailure())) {
        std::cout << trial.trace;
    }
    EXPECT_TRUE(trial.harms.empty())
        << "SCOUT_SEED=" << seed << ' ' << testing::PrintToString(trial.harms);
    for (const auto& [what, number] : trial.counts) {
        counts[what] += number;
    }
}

/// SCOUT_SEED runs one seed alone, and prints its trace.
bool is_chosen(unsigned seed) {
    return number_in("SCOUT_SEED").value_or(seed) == seed;
}

unsigned seed_count(const char* variable, unsigned usual) {
    return std::max(
        {usual, number_in(variable).value_or(0), number_in("SCOUT_SEED").value_or(0) + 1});
}

void print_counts(const Counts& counts) {
    for (const auto& [what, number] : counts) {
        std::cout << what << '=' << number << ' ';
    }
    std::cout << '\n';
}

void expect_each(const Counts& counts, Names expected) {
    if (number_in("SCOUT_SEED")) {
        return;
    }
    std::erase_if(expected, [&counts](const auto& what) { return counts.contains(what); });
    EXPECT_TRUE(expected.empty()) << "never occurred: " << testing::PrintToString(expected);
}

class SimulatedDiskMoves : public testing::TestWithParam<unsigned> {};

TEST_P(SimulatedDiskMoves, LoseNoData) {
    Counts counts;
    for (auto seed = GetParam(); seed < seed_count("SCOUT_DISK_MOVES", 1100); seed += shards) {
        if (is_chosen(seed)) {
            Trial trial(layout_of(seed), seed);
            move_one(trial);
            tally(trial, seed, counts);
        }
    }
    print_counts(counts);
    expect_each(counts, {"command-killed", "response-lost", "outage", "slow-request", "stale-plan",
                         "conflict", "no-events", "cancel", "target-killed", "target-deleted",
                         "guest-killed", "guest-powered-off", "owner-stops", "owner-starts",
                         "owner-restarts", "owner-edits", "owner-undoes-edit"});
    expect_each(counts, {"kubevirt-migrates", "kubevirt-evacuates", "abort-too-late",
                         "end-during-copy", "end-after-switch", "end-after-unreported-switch"});
    expect_each(counts,
                {"moved", "reverted", "undecided", "unfinished", "second-move", "moved-Always",
                 "moved-RerunOnFailure", "moved-Manual", "moved-running", "moved-several",
                 "moved-template", "moved-static", "moved-dynamic", "moved-shared"});
    if (!number_in("SCOUT_SEED")) {
        EXPECT_GE(counts["moved"] + counts["reverted"], static_cast<int>(1000 / shards));
    }
    // Leaving every choice to the user would be safe too.
    EXPECT_LE(
        counts["undecided"],
        1 + (counts["guest-killed"] + counts["guest-powered-off"] + counts["owner-stops"]) / 3);
}

INSTANTIATE_TEST_SUITE_P(Shard, SimulatedDiskMoves, testing::Range(0U, shards));

TEST(SimulatedDiskMove, LosesNoDataInAFewSeeds) {
    Counts counts;
    for (unsigned seed = 0; seed < 20; ++seed) {
        Trial trial(layout_of(seed), seed);
        move_one(trial);
        tally(trial, seed, counts);
    }
    expect_each(counts, {"moved", "reverted"});
}

TEST(SimulatedDiskMove, OneSeedGivesOneTrace) {
    Trial first(layout_of(7), 7);
    Trial again(layout_of(7), 7);
    move_one(first);
    move_one(again);
    EXPECT_EQ(first.trace, again.trace);
}

TEST(SimulatedDiskMove, LeavesAVmStoppedThatItsOwnerRestartedAndThenStopped) {
    Trial trial(layout_of(2351), 2351);
    move_one(trial);
    expect_each(trial.counts, {"guest-killed", "command-killed", "owner-restarts", "owner-stops"});
    EXPECT_TRUE(trial.harms.empty()) << trial.trace;
}

TEST(SimulatedDiskMove, LeavesAVmThatRunsOnceAlone) {
    Trial trial({.strategy = "Once"}, 0);
    const auto changes = trial.store.history().size();
    migrate(trial, trial.vms.at("vm0"), true);
    EXPECT_EQ(trial.store.history().size(), changes);
}

TEST(SimulatedDiskDrains, LoseNoData) {
    Counts counts;
    for (unsigned seed = 0; seed < seed_count("SCOUT_DISK_DRAINS", 30); ++seed) {
        if (is_chosen(seed)) {
            auto layout = layout_of(seed);
            layout.vms = layout.spare_volumes = 2;
            Trial trial(layout, seed);
            drain_nodes(trial, seed % 3 == 0);
            trial.check_end();
            tally(trial, seed, counts);
        }
    }
    print_counts(counts);
    expect_each(counts, {"drained", "upgraded", "stopped", "switch", "command-killed", "cancel",
                         "end-during-copy", "silent-watch"});
}

}  // namespace

}  // namespace scout::drain::disk_simulation
