// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/queue_turns.h"

#include <chrono>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "tests/migration/evacuation/evacuation_fixture.h"

namespace scout::migration::queue_turns_test {
namespace {

using namespace std::chrono_literals;
using testing::Each;
using testing::ElementsAre;
using enum QueueTurn;

MoveCandidate copying(std::chrono::seconds measured, std::chrono::seconds left) {
    return {.duration = measured / 2,
            .left = left,
            .begun = true,
            .running = true,
            .measured_duration = measured};
}

MoveCandidate pending(std::chrono::seconds left) {
    return {.duration = 2s, .left = left, .begun = true, .awaits_slot = true};
}

TEST(QueueTurnsTest, TheSlowestOfMigrationsThatAreAllTooSlowGivesWay) {
    EXPECT_THAT(queue_turns({copying(40s, 32s), copying(50s, 27s), pending(32s)}, 2),
                ElementsAre(in_time, displaced, in_time));
}

TEST(QueueTurnsTest, ASlowMigrationGivesWayToAVmThatCannotWaitForTheOtherSlot) {
    EXPECT_THAT(queue_turns({copying(40s, 32s), copying(8s, 40s), pending(19s)}, 2),
                ElementsAre(displaced, in_time, in_time));
}

TEST(QueueTurnsTest, NoMigrationGivesWayIfASlotWillBeFreeOrNobodyWaits) {
    EXPECT_THAT(queue_turns({copying(40s, 32s), copying(4s, 27s), pending(32s)}, 2), Each(in_time));
    EXPECT_THAT(queue_turns({copying(40s, 32s), pending(32s)}, 2), Each(in_time));
    EXPECT_THAT(queue_turns({copying(40s, 32s), copying(50s, 27s)}, 2), Each(in_time));
}

TEST(QueueTurnsTest, ANewStopIsHeldIfASlowMigrationWouldGiveWay) {
    const MoveCandidate newcomer{.duration = 10s, .left = 32s};
    EXPECT_THAT(queue_turns({copying(60s, 32s), copying(62s, 32s), newcomer}, 2), Each(in_time));
    EXPECT_THAT(queue_turns({copying(60s, 90s), copying(62s, 90s), newcomer}, 2),
                ElementsAre(in_time, in_time, too_late));
}

TEST(QueueTurnsTest, OnlyOneMigrationGivesWayWhileItIsAborted) {
    auto aborted = copying(50s, 27s);
    aborted.wanted = false;
    EXPECT_THAT(queue_turns({copying(40s, 32s), aborted, pending(32s)}, 2), Each(in_time));
}

TEST(QueueTurnsTest, ANewRequestDoesNotOvertakeAMoreUrgentOne) {
    const MoveCandidate newcomer{.duration = 2s, .left = 45s};
    EXPECT_THAT(queue_turns({copying(4s, 20s), pending(25s), newcomer}, 2),
                ElementsAre(in_time, in_time, deferred));
    EXPECT_THAT(queue_turns({pending(25s), newcomer}, 2), Each(in_time)) << "two slots are free";
    EXPECT_THAT(queue_turns({copying(4s, 20s), pending(44s), newcomer}, 2), Each(in_time))
        << "they were stopped together";
}

TEST(QueueTurnsTest, ANewRequestDoesNotTakeTheSlotOfAMoreUrgentRetry) {
    const MoveCandidate retry{.duration = 2s, .left = 20s, .retrying = true};
    const MoveCandidate newcomer{.duration = 2s, .left = 45s};
    EXPECT_THAT(queue_turns({copying(4s, 30s), retry, newcomer}, 2),
                ElementsAre(in_time, in_time, deferred));
    EXPECT_THAT(queue_turns({retry, newcomer}, 2), Each(in_time)) << "two slots are free";
    const MoveCandidate later_retry{.duration = 2s, .left = 45s, .retrying = true};
    EXPECT_THAT(queue_turns({retry, later_retry}, 2), Each(in_time)) << "each has a slot";
}

TEST(QueueTurnsTest, ARequestIsNotDeferredUntilItIsLate) {
    const MoveCandidate newcomer{.duration = 2s, .left = 18s};
    EXPECT_THAT(queue_turns({copying(4s, 20s), pending(10s), newcomer}, 2), Each(in_time));
}

TEST(QueueTurnsTest, TheMeasuredDurationUsesTheMeasuredSpeed) {
    MoveSubject subject{.memory = 8'000'000'000, .running = 10s, .remaining = 4'000'000'000};
    EXPECT_EQ(measured_duration(subject, {}), 0s) << "no speed is known yet";
    subject.copy_speed = 100'000'000;
    EXPECT_NEAR(static_cast<double>(measured_duration(subject, {}).count()), 40'000, 500);
}

class QueueTurnTest : public EvacuationFixture {
protected:
    static Outlook with_turn(QueueTurn turn) {
        auto made = outlook();
        made.turn = turn;
        return made;
    }
};

TEST_F(QueueTurnTest, ADeferredStopIsHeldAndRequestedLater) {
    mark(with_turn(deferred));
    expect_read(movable());
    expect_list({});
    EXPECT_FALSE(next());
    EXPECT_TRUE(vetoes());
    machine.saw_outlook(with_turn(in_time), now);
    expect(EvacuationStep::dry_run, StepOutcome::done);
}

TEST_F(QueueTurnTest, ARetryLastsFromTheFailureUntilTheNextMigrationExists) {
    on_its_way(MovePhase::running);
    EXPECT_FALSE(machine.is_retrying(now));
    moves({{.name = "k-1", .phase = MovePhase::failed, .backs_off = true}});
    EXPECT_TRUE(machine.is_retrying(now));
    pass(2s);
    expect(EvacuationStep::cancel_mark, StepOutcome::done);
    machine.saw_vmi(movable(), now);
    pass(3s);
    expect(EvacuationStep::create_move, StepOutcome::done);
    EXPECT_TRUE(machine.is_retrying(now));
    moves({{.name = "k-1", .phase = MovePhase::failed}, {.name = "ours"}});
    EXPECT_FALSE(machine.is_retrying(now));
    EXPECT_TRUE(machine.awaits_slot(now));
}

TEST_F(QueueTurnTest, ARetryInALongBackOffClaimsNoSlot) {
    auto plain = settings();
    plain.may_mark = false;
    use(plain);
    mark();
    expect_read(movable());
    expect_list({});
    std::vector<MoveFacts> all;
    for (const auto pause : {1s, 2s, 4s, 8s}) {
        expect(EvacuationStep::create_move, StepOutcome::done);
        all.push_back({.name = "ours-" + std::to_string(pause.count())});
        moves(all);
        all.back().phase = MovePhase::failed;
        moves(all);
        EXPECT_EQ(machine.is_retrying(now), pause < 8s) << pause.count();
        pass(pause);
        EXPECT_TRUE(machine.is_retrying(now));
    }
}

TEST_F(QueueTurnTest, ADisplacedMigrationIsCancelled) {
    on_its_way(MovePhase::running);
    machine.saw_outlook(with_turn(displaced), now);
    EXPECT_EQ(machine.why(), EvacuationWhy::too_late);
    expect(EvacuationStep::cancel_mark, StepOutcome::done);
    expect(EvacuationStep::delete_move, StepOutcome::done, "k-1");
}

TEST_F(QueueTurnTest, AMigrationInPostCopyIsNeverDisplaced) {
    on_its_way(MovePhase::running);
    machine.saw_launcher({.alive = true, .marked = true, .post_copy = true}, now);
    machine.saw_outlook(with_turn(displaced), now);
    EXPECT_EQ(machine.state(), EvacuationState::moving);
}

}  // namespace
}  // namespace scout::migration::queue_turns_test
