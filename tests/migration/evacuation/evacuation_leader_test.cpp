// SPDX-License-Identifier: Apache-2.0
// What is held, and what is taken back, while nobody leads.
#include <gmock/gmock.h>

#include "tests/migration/evacuation/evacuation_fixture.h"

namespace scout::migration::evacuation_leader_test {
namespace {

using namespace std::chrono_literals;
using State = EvacuationState;
using Step = EvacuationStep;
using testing::HasSubstr;

class EvacuationLeaderTest : public EvacuationFixture {};

TEST_F(EvacuationLeaderTest, WithoutALeaderNothingIsHeldForLong) {
    mark(killed_after(315s));
    machine.saw_vmi(movable(), now);
    expect(Step::read_vmi, StepOutcome::unavailable);
    pass(59s);
    EXPECT_TRUE(vetoes());
    pass(1s);
    EXPECT_FALSE(vetoes());
    EXPECT_THAT(machine.reason(), HasSubstr("leader"));
}

/// virt-handler asks after 20 s, and then after 41 s: nobody but a leader can have it ask sooner.
TEST_F(EvacuationLeaderTest, WithoutALeaderTheLastQuestionInTimeIsNotRefused) {
    mark();
    pass(10s);
    EXPECT_TRUE(vetoes());
    machine.lost_leader();
    EXPECT_TRUE(vetoes()) << "it asks again at 20 s";
    pass(10s);
    machine.heard_leader(now);
    EXPECT_TRUE(vetoes()) << "who is there has it ask again";
    machine.lost_leader();
    EXPECT_FALSE(vetoes());
    EXPECT_EQ(machine.state(), State::released);
    EXPECT_THAT(machine.reason(), HasSubstr("would retry too late"));
}

/// What was asked for would begin in the middle of its guest's shutdown.
TEST_F(EvacuationLeaderTest, ALeaderThatIsBackTakesBackWhatWasLetGoWithoutOne) {
    on_its_way(MovePhase::pending);
    pass(20s);
    machine.lost_leader();
    EXPECT_FALSE(vetoes());
    EXPECT_EQ(machine.state(), State::released);
    pass(1s);
    machine.heard_leader(now);
    expect(Step::cancel_mark, StepOutcome::done);
    expect(Step::delete_move, StepOutcome::done, "k-1");
}

/// A mark that comes after one was cancelled is somebody else's then, who may try every few
/// seconds.
TEST_F(EvacuationLeaderTest, WhatWasNeverSentIsNotTakenBack) {
    for (const auto outcome : {StepOutcome::unsent, StepOutcome::unavailable}) {
        machine = Evacuation(settings(), now);
        mark();
        expect_read(movable());
        expect_list({});
        expect(Step::dry_run, StepOutcome::done);
        expect(Step::evict, outcome);
        kubevirt_marks();
        machine.saw_outlook(moved_in(60min), now);
        pass(1s);
        expect(Step::cancel_mark, StepOutcome::done);
        machine.saw_vmi(movable(), now);
        kubevirt_marks();
        pass(1s);
        const auto order = next();
        EXPECT_EQ(order && order->step == Step::cancel_mark, outcome == StepOutcome::unavailable);
    }
}

TEST_F(EvacuationLeaderTest, WhoWasHandedOffIsNotLetGoForWantOfALeader) {
    on_its_way(MovePhase::prepared);
    pass(20s);
    machine.lost_leader();
    EXPECT_TRUE(vetoes());
    moves({{.name = "k-1", .phase = MovePhase::scheduling, .target_pod = "p-1"}});
    EXPECT_FALSE(vetoes()) << "nobody may be there who hands it off";
}

TEST_F(EvacuationLeaderTest, AMoveThatIsOnItsWayNeedsNoLeader) {
    mark(killed_after(315s));
    expect_read(movable());
    expect_list({{.name = "k-1", .phase = MovePhase::running, .target_pod = "p-1"}});
    pass(2min);
    EXPECT_TRUE(vetoes());
}

}  // namespace
}  // namespace scout::migration::evacuation_leader_test
