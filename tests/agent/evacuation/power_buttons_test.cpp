// SPDX-License-Identifier: Apache-2.0
// The agent shuts a stopped guest down when virt-handler does not.
#include "agent/evacuation/power_buttons.h"

#include <chrono>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/evacuation/evacuations.h"
#include "agent/state/messages.h"
#include "launcher/domain_json.h"
#include "migration/evacuation/evacuation.h"
#include "migration/pressure/eviction_order.h"
#include "tests/agent/evacuation/evacuations_fixture.h"

namespace scout::agent::power_buttons_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class PowerButtonsTest : public EvacuationsFixture {
protected:
    /// The seconds from now at which the button is pressed. Aborts are noted in `aborts`.
    std::vector<int> presses_within(int seconds) {
        std::vector<int> presses;
        aborts.clear();
        for (int second = 0; second <= seconds; ++second) {
            pass(second == 0 ? 0s : 1s);
            settle();
            if (!evacuations->to_cancel().empty()) {
                aborts.push_back(second);
            }
            if (!evacuations->to_shut_down(table()).empty()) {
                presses.push_back(second);
            }
        }
        return presses;
    }
    launcher::Domain migrating() {
        auto domain = marked("a");
        domain.migration.emplace().start = clock.wall();
        return domain;
    }
    void stop_without_handler() {
        vm("a").vmi.facts.source = migration::SourceNode::no_handler;
        say("p", marked("a"));
    }

    std::vector<int> aborts;
};

TEST_F(PowerButtonsTest, WithoutVirtHandlerItIsPressedUntilTheGuestEnds) {
    hear_rules();
    stop_without_handler();
    EXPECT_THAT(presses_within(2), ElementsAre(2));
    EXPECT_THAT(steps, ElementsAre("read-vmi")) << "no migration is requested";

    auto domain = marked("a");
    domain.first_shutdown_request = clock.wall();
    say("p", domain);
    EXPECT_THAT(presses_within(11), ElementsAre(5, 10));
    domain.status = "Shutoff";
    say("p", domain);
    EXPECT_THAT(presses_within(20), IsEmpty());
}

TEST_F(PowerButtonsTest, NotIfVirtHandlerHasPressedIt) {
    hear_rules();
    stop_without_handler();
    EXPECT_THAT(presses_within(1), IsEmpty());
    auto domain = marked("a");
    domain.first_shutdown_request = clock.wall();
    say("p", domain);
    EXPECT_THAT(presses_within(60), IsEmpty());
}

TEST_F(PowerButtonsTest, NeverBeforeSigterm) {
    hear_rules();
    vm("a").vmi.facts.deleting = true;
    say("p", domain_of("a"));
    evacuations->saw_stop_hooks({{"p", {.started = clock.steady(), .found = clock.steady()}}});
    EXPECT_THAT(presses_within(70), IsEmpty());
    EXPECT_EQ(state_of("p"), "released");
}

TEST_F(PowerButtonsTest, NeverInOtherModes) {
    for (const auto mode : {EvacuationMode::observe, EvacuationMode::off}) {
        start_agent();
        hear_rules(mode);
        stop_without_handler();
        EXPECT_THAT(presses_within(60), IsEmpty());
    }
}

TEST_F(PowerButtonsTest, NotWhileTheStopIsHeld) {
    hear_rules();
    vm("a");
    say("p", marked("a"));
    say("twin", marked("a"));
    EXPECT_THAT(presses_within(25), IsEmpty());
    EXPECT_EQ(state_of("p"), "held");
}

TEST_F(PowerButtonsTest, OnlyAfterTheMigrationIsAborted) {
    hear_rules();
    vm("a").moves = {{.name = "m", .phase = migration::MovePhase::running}};
    auto domain = migrating();
    say("p", domain);
    settle();
    evacuations->lost_leader();
    EXPECT_THAT(presses_within(35), IsEmpty());
    EXPECT_THAT(aborts, ElementsAre(33));

    domain.migration->end = clock.wall();
    say("p", domain);
    EXPECT_THAT(presses_within(1), ElementsAre(0)) << "the guest's reserve has begun";
}

TEST_F(PowerButtonsTest, OnTheTargetOfAVmThatItsOwnerStoppedAtTheSwitch) {
    hear_rules();
    auto& facts = vm("a").vmi.facts;
    facts.node = "source";
    facts.deleting = true;
    // KubeVirt 1.9 records the migration's start on the target too.
    auto domain = migrating();
    domain.status = "Paused";
    domain.reason = "Migration";
    say("p", domain);
    EXPECT_THAT(presses_within(5), IsEmpty());

    domain.status = "Running";
    domain.migration->end = clock.wall();
    say("p", domain);
    EXPECT_THAT(presses_within(3), ElementsAre(2));
}

TEST_F(PowerButtonsTest, AnAgentWithoutRulesWaitsUntilTheReserve) {
    say("p", marked("a"));
    EXPECT_THAT(presses_within(36), ElementsAre(35));
}

TEST_F(PowerButtonsTest, TheListedGracePeriodsGiveTheDeadlineWithoutALeader) {
    struct Case {
        migration::PodStandings listed;
        std::vector<int> aborts;
    };
    for (const auto& [listed, expected] :
         {Case{{{"p", {.grace = 65s, .launcher_grace = 50s}}}, {38}},
          Case{{}, {33, 36, 39}},    // the pod is newer than the list
          Case{{{"p", {}}}, {}}}) {  // a leader before 0.8.0
        start_agent();
        hear_rules();
        evacuations->take(listed);
        evacuations->lost_leader();
        say("p", migrating());
        static_cast<void>(presses_within(40));
        EXPECT_EQ(aborts, expected);
    }
}

TEST_F(PowerButtonsTest, AnEarlyReleaseAdvancesTheAbortToTheLaunchersLimit) {
    hear_rules();
    evacuations->take(migration::PodStandings{});
    evacuations->lost_leader();
    pass(61s);
    auto domain = migrating();
    domain.marked = false;
    say("p", domain);
    evacuations->saw_stop_hooks({{"p", {.started = clock.steady(), .found = clock.steady()}}});
    settle();
    ASSERT_EQ(state_of("p"), "released");

    evacuations->saw_stop_hooks({});
    say("p", migrating());
    static_cast<void>(presses_within(34));
    EXPECT_THAT(aborts, ElementsAre(33)) << "the launcher kills its guest 45 s after SIGTERM";
}

}  // namespace
}  // namespace scout::agent::power_buttons_test
