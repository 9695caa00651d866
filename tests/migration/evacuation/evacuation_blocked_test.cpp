// SPDX-License-Identifier: Apache-2.0
// A migration that cannot start does not cost the guest its time, and the reason names the
// obstacle.
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "migration/evacuation/evacuation.h"
#include "tests/migration/evacuation/evacuation_fixture.h"

namespace scout::migration::evacuation_blocked_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

class EvacuationBlockedTest : public EvacuationFixture {
protected:
    void block(MoveObstacle obstacle) {
        moves({{.name = "k-1",
                .phase = MovePhase::scheduling,
                .obstacle = obstacle,
                .obstacle_detail = "0/2 nodes are available"}});
    }
    void lose_handler(SourceNode source = SourceNode::no_handler) {
        auto facts = movable();
        facts.marked_node = "n1";
        facts.source = source;
        machine.saw_vmi(facts, now);
    }
    std::chrono::seconds held_for() {
        auto time = 0s;
        for (; vetoes(); time += 1s) {
            pass(1s);
            machine.heard_leader(now);
        }
        return time;
    }
};

TEST_F(EvacuationBlockedTest, WithoutVirtHandlerNothingIsRequested) {
    mark();
    auto facts = movable();
    facts.source = SourceNode::no_handler;
    expect_read(facts);
    EXPECT_EQ(machine.state(), EvacuationState::released);
    EXPECT_EQ(machine.why(), EvacuationWhy::failed);
    EXPECT_FALSE(next());
}

TEST_F(EvacuationBlockedTest, ARestartOfVirtHandlerDoesNotEndTheEvacuation) {
    on_its_way();
    lose_handler(SourceNode::handler_restarting);
    pass(9s);
    EXPECT_TRUE(vetoes());
    kubevirt_marks();
    machine.heard_leader(now);
    pass(9s);
    EXPECT_TRUE(vetoes());
}

TEST_F(EvacuationBlockedTest, AVirtHandlerThatDoesNotReturnEndsTheEvacuation) {
    on_its_way();
    lose_handler(SourceNode::handler_restarting);
    EXPECT_EQ(held_for(), 10s);
    EXPECT_EQ(machine.why(), EvacuationWhy::failed);
}

TEST_F(EvacuationBlockedTest, SigtermDoesNotWaitForTheCancellation) {
    on_its_way(MovePhase::prepared);
    ASSERT_TRUE(machine.holds_sigterm(now));
    lose_handler();
    expect(EvacuationStep::cancel_mark, StepOutcome::unavailable);
    EXPECT_EQ(machine.state(), EvacuationState::given_up);
    EXPECT_FALSE(machine.holds_sigterm(now));

    machine.saw_launcher({.alive = false, .marked = true}, now);
    pass(10s);
    static_cast<void>(next());
    EXPECT_EQ(machine.state(), EvacuationState::released);
    EXPECT_EQ(machine.why(), EvacuationWhy::failed) << "the guest's shutdown is not the reason";
}

TEST_F(EvacuationBlockedTest, ARunningMigrationOutlivesATerminatingHandler) {
    on_its_way(MovePhase::running);
    migrating();
    lose_handler();
    EXPECT_EQ(machine.state(), EvacuationState::moving);
}

TEST_F(EvacuationBlockedTest, EachObstacleHasItsTimeout) {
    for (const auto& [obstacle, timeout] :
         {std::pair{MoveObstacle::zero_limit, 0s}, std::pair{MoveObstacle::unschedulable, 5s},
          std::pair{MoveObstacle::quota, 15s}}) {
        use(settings());
        on_its_way();
        block(obstacle);
        EXPECT_EQ(held_for(), timeout);
        EXPECT_EQ(machine.why(), EvacuationWhy::failed);
    }
}

TEST_F(EvacuationBlockedTest, AnObstacleThatClearsIsForgotten) {
    on_its_way();
    block(MoveObstacle::unschedulable);
    pass(4s);
    block(MoveObstacle::none);
    pass(4s);
    block(MoveObstacle::unschedulable);
    EXPECT_EQ(held_for(), 5s);
    EXPECT_THAT(machine.reason(), HasSubstr("0/2 nodes are available"));
}

TEST_F(EvacuationBlockedTest, AnExtendedGracePeriodIsSpentOnWaiting) {
    on_its_way();
    auto extended = killed_after(315s);
    extended.extra_grace = 255s;
    machine.saw_outlook(extended, now);
    block(MoveObstacle::unschedulable);
    EXPECT_EQ(held_for(), 255s);
}

TEST_F(EvacuationBlockedTest, TheReasonNamesTheStepThatTookTheTime) {
    std::set<std::string> reasons;
    for (const auto phase : {MovePhase::pending, MovePhase::scheduling, MovePhase::prepared}) {
        use(settings());
        on_its_way(phase);
        EXPECT_EQ(held_for(), 28s);
        EXPECT_EQ(machine.why(), EvacuationWhy::too_late);
        EXPECT_THAT(machine.reason(), HasSubstr("k-1"));
        EXPECT_THAT(machine.reason(), Not(HasSubstr("5.0 s"))) << "the forecast is not to blame";
        reasons.insert(machine.reason());
    }
    EXPECT_EQ(reasons.size(), 3U);
}

}  // namespace
}  // namespace scout::migration::evacuation_blocked_test
