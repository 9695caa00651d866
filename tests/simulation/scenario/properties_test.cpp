// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/properties.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace scout::simulation::properties_test {
namespace {

using namespace std::chrono_literals;
using enum Happened;
using enum Property;

constexpr std::optional<Property> nothing;

Event at(Duration time, Happened what, const std::string& detail = {}, Duration span = {}) {
    return {.what = what,
            .vm = "a",
            .node = "n1",
            .object = "pod",
            .detail = detail,
            .span = span,
            .at = time};
}

/// The stop begins at 0 s, so its deadline is at 50 s.
std::optional<Property> violated(std::vector<Event> events, Install install = Install::as_released,
                                 std::chrono::seconds grace = 30s) {
    Properties properties{install};
    properties.add_vm({.name = "a", .grace = grace});
    properties.check(at(0s, stop_requested));
    properties.check(at(0s, stop_began, {}, 60s));
    std::ranges::stable_sort(events, {}, &Event::at);
    for (const auto& event : events) {
        properties.check(event);
    }
    for (const auto& [vm, time] : properties.killed()) {
        properties.check_loss(vm);
    }
    const auto& violation = properties.violation();
    return violation ? std::optional{violation->property} : nothing;
}

TEST(PropertiesTest, AVmHasOneMigrationAtATimeAndNoneAfterItsEvacuation) {
    const auto first = at(1s, migration_created);
    EXPECT_EQ(violated({first, at(2s, migration_ended), at(3s, migration_created)}), nothing);
    EXPECT_EQ(violated({first, at(3s, migration_created)}), one_migration);
    EXPECT_EQ(violated({at(2s, guest_arrived), at(3s, migration_created)}), one_migration);
    EXPECT_EQ(violated({at(2s, guest_arrived), at(3s, migration_created, "user")}), nothing);
}

TEST(PropertiesTest, OnlyPostCopyIsHeldPastTheDeadline) {
    const auto hook = at(0s, hook_started);
    EXPECT_EQ(violated({hook, at(52s, hook_released)}), nothing);
    EXPECT_EQ(violated({hook, at(53s, hook_released)}), hold_ends);
    EXPECT_EQ(violated({hook, at(9s, post_copy_started), at(58s, hook_released)}), nothing);
    EXPECT_EQ(violated({at(0s, sigterm, {}, 45s), at(37s, veto)}), nothing);
    EXPECT_EQ(violated({at(0s, sigterm, {}, 45s), at(38s, veto)}), hold_ends);
}

TEST(PropertiesTest, AHoldOutlastsAShortStall) {
    const auto moving = at(1s, reported, "moving");
    const auto stall = at(10s, fault_began, "pause_agent", 30s);
    EXPECT_EQ(violated({moving, stall, at(24s, hook_lapsed)}), nothing);
    EXPECT_EQ(violated({moving, stall, at(14s, hook_lapsed)}), hold_lasts);
    const auto late = at(48s, fault_began, "pause_agent", 30s);
    EXPECT_EQ(violated({moving, late, at(50s, hook_lapsed)}), nothing);
    EXPECT_EQ(violated({moving, late, at(9s, post_copy_started), at(50s, hook_lapsed)}),
              hold_lasts);
}

TEST(PropertiesTest, AGuestIsAskedInTimeAndNotKilled) {
    EXPECT_EQ(violated({at(52s, power_button), at(57s, power_button)}), nothing);
    EXPECT_EQ(violated({at(53s, power_button)}), shutdown_in_time);
    EXPECT_EQ(violated({at(50s, power_button), at(51s, guest_killed)}), shutdown_in_time);
}

TEST(PropertiesTest, AGuestGetsItsGracePeriodOrTheCap) {
    const auto pressed = [](Duration time, std::chrono::seconds grace) {
        return violated({at(0s, hook_started), at(time, hook_released), at(time, power_button)},
                        Install::current, grace);
    };
    EXPECT_EQ(pressed(30s, 30s), nothing);
    EXPECT_EQ(pressed(30'001ms, 30s), whole_grace);
    EXPECT_EQ(pressed(3500ms, 3600s), nothing);
    EXPECT_EQ(pressed(3501ms, 3600s), whole_grace);
}

TEST(PropertiesTest, NoOutageExcusesAKill) {
    const auto killed = [](const std::string& fault, Install install) {
        return violated({at(0s, lease_renewed), at(1s, fault_began, "kill_api", 99s),
                         at(1s, fault_began, fault, 99s), at(60s, guest_killed)},
                        install);
    };
    EXPECT_EQ(killed("kill_agent", Install::as_released), shutdown_in_time);
    EXPECT_EQ(killed("kill_agent", Install::current), never_worse);
    EXPECT_EQ(killed("kill_scout", Install::current), ends_alone);
}

TEST(PropertiesTest, OnlyModeActMayRefuseARequest) {
    EXPECT_EQ(violated({at(1s, request_refused)}, Install::current), nothing);
    EXPECT_EQ(violated({at(1s, request_refused)}, Install::observing), observe_is_inert);
}

TEST(PropertiesTest, NothingExcusesALongHoldOrALostGuest) {
    const auto in_outage = [](const Event& first, const Event& second) {
        return violated({at(0s, lease_renewed), at(1s, fault_began, "kill_api", 99s),
                         at(1s, fault_began, "kill_agent", 99s), first, second});
    };
    EXPECT_EQ(in_outage(at(0s, hook_started), at(53s, hook_lapsed)), hold_ends);
    EXPECT_EQ(in_outage(at(9s, guest_arrived), at(50s, guest_killed)), guest_survives);
    EXPECT_EQ(in_outage(at(9s, guest_arrived), at(50s, vmi_ended)), guest_survives);
    EXPECT_EQ(in_outage(at(9s, post_copy_started), at(60s, guest_killed)), guest_survives);
}

TEST(PropertiesTest, OnlyTheScenarioMayStopAMigratedGuest) {
    const auto arrived = at(9s, guest_arrived);
    EXPECT_EQ(violated({arrived, at(10s, stop_requested), at(11s, power_button)}), nothing);
    EXPECT_EQ(violated({arrived, at(10s, stop_began), at(11s, power_button)}), guest_survives);
    EXPECT_EQ(violated({at(1s, power_button), arrived, at(10s, guest_shut_down)}), nothing);
    EXPECT_EQ(violated({at(1s, power_button), arrived, at(10s, guest_killed)}), guest_survives);
    auto untouched = at(1s, power_button);
    untouched.vm = "b";
    EXPECT_EQ(violated({untouched}), guest_survives);
}

TEST(PropertiesTest, ReportsMatchWhatHappened) {
    const auto moving = at(1s, reported, "moving");
    const auto arrived = at(9s, guest_arrived);
    EXPECT_EQ(violated({moving, arrived, at(10s, reported, "moved")}), nothing);
    EXPECT_EQ(violated({moving, at(10s, reported, "moved")}), true_reports);
    EXPECT_EQ(violated({moving, arrived, at(10s, reported, "released")}), true_reports);
    EXPECT_EQ(violated({moving, arrived, at(10s, reported, "moving", -8s)}), true_reports);
}

TEST(PropertiesTest, ANewLeaderWaitsForTheAgents) {
    const auto takeover = at(20s, lease_renewed);
    EXPECT_EQ(violated({takeover, at(21s, events_read)}), calm_takeover);
    EXPECT_EQ(violated({takeover, at(9s, handed_off), at(21s, events_read)}), nothing);
    EXPECT_EQ(violated({takeover, at(21s, node_excluded)}), calm_takeover);
    EXPECT_EQ(violated({takeover, at(32s, node_excluded), at(32s, events_read)}), nothing);
}

TEST(PropertiesTest, AVmThatFitsIsSaved) {
    EXPECT_EQ(violated({at(0s, must_survive), at(9s, guest_arrived)}), nothing);
    EXPECT_EQ(violated({at(0s, must_survive), at(9s, power_button)}), quiet_saves);
}

TEST(PropertiesTest, NothingRemainsAfterAPhase) {
    const auto remains = [](Happened what, const std::vector<std::string>& leftovers) {
        Properties properties;
        properties.check(at(0s, what));
        properties.check_settled(99s, leftovers);
        return properties.violation().value_or(Violation{}).property == settles;
    };
    EXPECT_FALSE(remains(lease_renewed, {}));
    EXPECT_TRUE(remains(lease_renewed, {"a mark"}));
    EXPECT_TRUE(remains(stop_began, {}));
    EXPECT_TRUE(remains(migration_created, {}));
}

}  // namespace
}  // namespace scout::simulation::properties_test
