// SPDX-License-Identifier: Apache-2.0
// Failed migrations, a KubeVirt without evacuate/cancel, and the end of a migration.
#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "migration/evacuation/evacuation.h"
#include "tests/migration/evacuation/evacuation_fixture.h"

namespace scout::migration::evacuation_retry_test {
namespace {

using namespace std::chrono_literals;
using State = EvacuationState;
using Step = EvacuationStep;

class EvacuationRetryTest : public EvacuationFixture {};

TEST_F(EvacuationRetryTest, AFailedMigrationIsRetriedWhenKubeVirtStaysSilent) {
    on_its_way(MovePhase::running);
    moves({{.name = "k-1", .phase = MovePhase::failed, .backs_off = true}});
    EXPECT_FALSE(next());
    EXPECT_EQ(machine.wake(now), now + 2s);
    pass(2s);
    expect(Step::cancel_mark, StepOutcome::done);
    machine.saw_vmi(movable(), now);
    pass(2s);
    EXPECT_FALSE(next()) << "a busy evacuation controller may still see the mark";
    pass(1s);
    expect(Step::create_move, StepOutcome::done);
    pass(3s);
    EXPECT_FALSE(next()) << "one retry at a time";
    moves({{.name = "k-1", .phase = MovePhase::failed}, {.name = "ours"}});
    EXPECT_EQ(machine.state(), State::moving);
}

TEST_F(EvacuationRetryTest, AReplacementWaitsForAControllerThatStillSeesTheMark) {
    on_its_way(MovePhase::running);
    pass(15s);
    moves({{.name = "k-1", .phase = MovePhase::failed, .backs_off = true}});
    expect(Step::cancel_mark, StepOutcome::done);
    machine.saw_vmi(movable(), now);
    pass(2s);
    EXPECT_FALSE(next());
    pass(1s);
    expect(Step::create_move, StepOutcome::done);
}

TEST_F(EvacuationRetryTest, AMarkThatCannotBeCancelledDoesNotEndTheRetry) {
    on_its_way(MovePhase::running);
    moves({{.name = "k-1", .phase = MovePhase::failed, .backs_off = true}});
    pass(2s);
    expect(Step::cancel_mark, StepOutcome::refused);
    EXPECT_TRUE(vetoes());
    pass(2s);
    expect(Step::create_move, StepOutcome::done);
}

TEST_F(EvacuationRetryTest, TheWaitForKubeVirtLeavesTimeToMigrate) {
    on_its_way(MovePhase::running);
    pass(25s);
    moves({{.name = "k-1", .phase = MovePhase::failed, .backs_off = true}});
    expect(Step::cancel_mark, StepOutcome::done);
    machine.saw_vmi(movable(), now);
    pass(1s);
    expect(Step::create_move, StepOutcome::done);
}

TEST_F(EvacuationRetryTest, WithoutEvacuateCancelNoMarkIsSetOrCancelled) {
    auto old = settings();
    old.cancellable = false;
    old.stamp = true;
    use(old);
    mark();
    expect_read(movable());
    expect_list({});
    expect(Step::create_move, StepOutcome::done);
    moves({{.name = "ours", .phase = MovePhase::running}});
    pass(32s);
    expect(Step::delete_move, StepOutcome::done, "ours");
}

TEST_F(EvacuationRetryTest, AGuestThatVanishesDuringItsMigrationMayHaveMoved) {
    on_its_way(MovePhase::running);
    machine.saw_launcher({.alive = false, .marked = true}, now);
    EXPECT_EQ(machine.state(), State::moving);
    EXPECT_FALSE(vetoes());
    EXPECT_FALSE(machine.holds_sigterm(now));
    pass(2s);
    moves({{.name = "k-1", .phase = MovePhase::succeeded}});
    EXPECT_EQ(machine.state(), State::moved);
}

TEST_F(EvacuationRetryTest, TheLeaderDoesNotTakeOverWhileTheAgentRightlyWaits) {
    const auto began = now;
    on_its_way(MovePhase::running);
    EXPECT_EQ(machine.takeover_at(), began + 32s);
    auto post_copy = machine;
    post_copy.saw_launcher({.alive = true, .marked = true, .post_copy = true}, now);
    EXPECT_EQ(post_copy.takeover_at(), began + 45s);
    machine.saw_launcher({.alive = false, .marked = true}, now);
    EXPECT_EQ(machine.takeover_at(), began + 45s);
}

TEST_F(EvacuationRetryTest, TheWaitForThatResultEnds) {
    on_its_way(MovePhase::running);
    machine.saw_launcher({.alive = false, .marked = true}, now);
    pass(10s);
    EXPECT_FALSE(next());
    EXPECT_EQ(machine.state(), State::released);
}

TEST_F(EvacuationRetryTest, TheVetoTextDoesNotChangeWithTime) {
    on_its_way();
    const auto first = machine.answer(now).why;
    pass(3s);
    EXPECT_EQ(machine.answer(now).why, first);
}

TEST_F(EvacuationRetryTest, AFailureIsNotBlamedOnTimeUnlessTheRetryIsCopying) {
    // The retry no longer fits; its deadline has passed; the agent wakes after the end of the hold.
    for (const auto elapsed : {28s, 32s, 36s}) {
        for (const auto phase : {MovePhase::failed, MovePhase::pending, MovePhase::scheduling,
                                 MovePhase::prepared, MovePhase::running}) {
            use(settings());
            on_its_way(MovePhase::running);
            moves({{.name = "k-1", .phase = MovePhase::failed}, {.name = "k-2", .phase = phase}});
            pass(elapsed);
            EXPECT_FALSE(vetoes());
            EXPECT_EQ(machine.why(), phase == MovePhase::running ? EvacuationWhy::too_late
                                                                 : EvacuationWhy::failed);
            EXPECT_THAT(machine.reason(), testing::HasSubstr("k-1"));
        }
    }
}

TEST_F(EvacuationRetryTest, AFailureIsNotBlamedOnTheQueue) {
    on_its_way(MovePhase::running);
    moves({{.name = "k-1", .phase = MovePhase::failed}});
    auto crowded = outlook();
    crowded.turn = QueueTurn::too_late;
    machine.saw_outlook(crowded, now);
    EXPECT_EQ(machine.why(), EvacuationWhy::failed);
}

TEST_F(EvacuationRetryTest, ALateRefusalDoesNotReopenAReleasedStop) {
    auto old = settings();
    old.cancellable = false;
    use(old);
    mark();
    expect_read(movable());
    expect_list({});
    expect(Step::create_move, StepOutcome::refused);
    expect_list({});
    ASSERT_TRUE(next());
    machine.saw_launcher({.alive = false, .marked = true}, now);
    machine.answered({.step = Step::create_move}, StepOutcome::refused, now);
    EXPECT_EQ(machine.why(), EvacuationWhy::stopped);
}

TEST_F(EvacuationRetryTest, AnUncachedReadTellsAnIncomingMigrationFromAnOutgoingOne) {
    for (const auto* node : {"n1", "n2"}) {
        use(settings());
        mark();
        expect_read(movable());
        expect_list({{.name = "k-0", .phase = MovePhase::running}});
        moves({{.name = "k-0", .phase = MovePhase::succeeded}});
        auto vmi = movable();
        vmi.node = node;
        expect_read(vmi);
        EXPECT_EQ(machine.state(), vmi.node == "n1" ? State::held : State::moved);
        EXPECT_EQ(next().has_value(), vmi.node == "n1");
    }
}

TEST_F(EvacuationRetryTest, AMarkWithoutAMigrationIsReplacedOnlyOnAnIdleNode) {
    mark();
    expect_read(movable());
    expect_list({{.name = "k-0", .phase = MovePhase::succeeded}});
    kubevirt_marks();
    for (int second = 0; second < 15; ++second) {
        pass(1s);
        if (second < 10) {
            machine.saw_busy_node(now);
        }
        EXPECT_FALSE(next());
    }
    pass(1s);
    expect(Step::cancel_mark, StepOutcome::done);
}

}  // namespace
}  // namespace scout::migration::evacuation_retry_test
