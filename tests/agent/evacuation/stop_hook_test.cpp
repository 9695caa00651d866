// SPDX-License-Identifier: Apache-2.0
// Evacuations that a preStop hook starts, and the deadline that the kubelet sets.
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/evacuation/evacuations.h"
#include "agent/evacuation/stop_hook_times.h"
#include "agent/state/messages.h"
#include "base/result.h"
#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/eviction.h"
#include "tests/agent/evacuation/evacuations_fixture.h"

namespace scout::agent::stop_hook_test {
namespace {

using namespace std::chrono_literals;
using migration::KubeletStop;
using std::chrono::seconds;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class StopHookTest : public EvacuationsFixture {
protected:
    StopHookTest() {
        evacuations = std::make_unique<Evacuations>(
            Evacuations::Options{.node = "n1",
                                 .kubelet_grace = [this](auto) { return passed; },
                                 .soft_grace = [this](auto) { return soft; },
                                 .is_out_of_memory = [this] { return out_of_memory; }},
            clock, *metrics, [] {});
        hear_rules();
        vm("a");
        say("p1", domain_of("a"));
    }
    void start_hook() {
        evacuations->saw_stop_hooks({{"p1", {.started = clock.steady(), .found = clock.steady()}}});
    }
    void begin_migration() {
        start_hook();
        settle();
        tell("a");
        settle();
        ASSERT_EQ(state_of("p1"), "moving");
    }
    [[nodiscard]] bool holds() { return evacuations->holds_stop_hook("p1", table()); }
    /// Until the guest's reserve of ten seconds begins.
    [[nodiscard]] seconds left() const {
        return std::chrono::floor<seconds>(evacuations->followed().at("p1").machine().stop_by() -
                                           clock.steady());
    }
    FakeVm& a() { return cluster.at("uid-a"); }

    std::optional<seconds> passed;  ///< the grace by the thresholds that are passed now
    std::optional<seconds> soft;
    bool out_of_memory = false;
};

/// The default settings, and a hook that ends alone. The webhook has extended the pod's 60 s to 80
/// s.
class WholeGraceTest : public StopHookTest {
protected:
    using Word = StopHookReply::Word;

    WholeGraceTest() { use_mode(EvacuationMode::act); }
    void use_mode(EvacuationMode mode) {
        evacuations->take(EvacuationRules{.mode = mode, .whole_grace = true, .no_plugin = true});
    }
    void begin_stop() {
        evacuations->saw_stop_hooks(
            {{"p1", {.started = clock.steady(), .found = clock.steady(), .ends_alone = true}}});
        turn();
    }
    void report_pod() {
        evacuations->take(EvacuationFacts{
            .vmi_uid = "uid-a", .vmi = a().vmi, .pod = ToldPod{.grace = 80s}, .slots = 2});
        settle();
        tell("a");
    }
    void evict_with_cap(seconds cap) {
        passed = cap;
        a().kubelet_stop = KubeletStop::evicted;
        begin_stop();
        report_pod();
    }
    [[nodiscard]] StopHookReply reply() {
        turn();
        return evacuations->stop_hook_reply("p1", table());
    }
};

TEST_F(WholeGraceTest, TheHookIsArmedUntilTheAbortIsDue) {
    begin_stop();
    EXPECT_EQ(reply(), (StopHookReply{Word::hold, 4s}));
    report_pod();
    EXPECT_EQ(reply(), (StopHookReply{Word::arm, 46s}));
    live(46s);
    EXPECT_EQ(reply().word, Word::shut_down);
}

TEST_F(WholeGraceTest, AClockWithFractionsOfMillisecondsArmsTheHook) {
    evacuations->saw_stop_hooks(
        {{"p1", {.started = clock.steady() - 300us, .found = clock.steady(), .ends_alone = true}}});
    turn();
    report_pod();
    EXPECT_EQ(reply().word, Word::arm);
}

TEST_F(WholeGraceTest, APossibleCapLimitsTheLeaseUntilTheCauseIsKnown) {
    passed = 40s;
    begin_stop();
    report_pod();
    EXPECT_EQ(reply(), (StopHookReply{Word::hold, 6s}));
}

TEST_F(WholeGraceTest, ACapWithoutRoomEndsTheHoldAtOnce) {
    evict_with_cap(30s);
    EXPECT_EQ(reply().word, Word::shut_down);
    EXPECT_THAT(a().moves, IsEmpty());
}

TEST_F(WholeGraceTest, AVmsOwnReserveMakesRoom) {
    a().vmi.facts.reserve = 5s;
    evict_with_cap(30s);
    EXPECT_EQ(reply(), (StopHookReply{Word::arm, 21s}));
}

TEST_F(WholeGraceTest, AnExplicitReserveWins) {
    hear_rules();
    evict_with_cap(30s);
    EXPECT_EQ(reply(), (StopHookReply{Word::arm, 16s}));
}

TEST_F(WholeGraceTest, AHardMemoryThresholdEndsAHeldEviction) {
    evict_with_cap(300s);
    EXPECT_EQ(reply().word, Word::arm);
    out_of_memory = true;
    EXPECT_EQ(reply().word, Word::shut_down);
}

TEST_F(WholeGraceTest, AChangeOfTheModeAbortsNoMigration) {
    evict_with_cap(300s);
    use_mode(EvacuationMode::observe);
    EXPECT_EQ(reply(), (StopHookReply{Word::arm, 46s}));
}

TEST_F(WholeGraceTest, ModeObserveLeavesTheGuestToKubeVirt) {
    use_mode(EvacuationMode::observe);
    begin_stop();
    EXPECT_EQ(reply().word, Word::release);
}

TEST_F(WholeGraceTest, AStopThatNothingHoldsStartsNoMigration) {
    say("p1", marked("a"));
    settle();
    EXPECT_EQ(state_of("p1"), "released");
    EXPECT_THAT(a().moves, IsEmpty());
}

TEST_F(StopHookTest, HoldsPastTheLaunchersOwnLimitAndKeepsTheReserve) {
    begin_migration();
    EXPECT_EQ(left(), 50s);
    live(40s);
    EXPECT_TRUE(holds());
    live(10s);
    EXPECT_FALSE(holds());
    EXPECT_THAT(steps, Contains("cancel-mark"));
    EXPECT_THAT(steps, Not(Contains("touch"))) << "virt-handler was never refused";
}

TEST_F(StopHookTest, TheLeaseOutlastsAStallButNotTheDeadline) {
    start_hook();
    turn();
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 4s) << "the deadline is not known yet";
    begin_migration();
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 15s);
    live(42s);
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 8s);
    clock.advance(7s);
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 1s) << "the agent may die now";
    live(1s);
    EXPECT_FALSE(holds());
}

TEST_F(StopHookTest, InPostCopyTheLeaseRunsIntoTheReserve) {
    begin_migration();
    auto migrating = domain_of("a");
    migrating.migration.emplace().start = clock.wall();
    migrating.migration->mode = "PostCopy";
    say("p1", migrating);
    live(49s);
    EXPECT_EQ(left(), 1s);
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 11s) << "1 s would lapse between two writes";
    live(5s);
    EXPECT_TRUE(holds());
    EXPECT_EQ(evacuations->stop_hook_lease("p1"), 6s);
}

TEST_F(StopHookTest, ALauncherIsPolledUntilSigtermFollowsItsHook) {
    EXPECT_THAT(evacuations->to_poll(), IsEmpty());
    begin_migration();
    evacuations->saw_stop_hooks({});
    live(2s);
    EXPECT_THAT(evacuations->to_poll(), ElementsAre("p1"));
    live(3s);
    EXPECT_THAT(evacuations->to_poll(), IsEmpty());
}

TEST_F(StopHookTest, SigtermStartsTheLaunchersLimitAtOnceEvenIfAHookStillRuns) {
    begin_migration();
    auto signalled = domain_of("a");
    signalled.marked = true;
    say("p1", signalled);
    turn();
    EXPECT_EQ(left(), 35s);
}

TEST_F(StopHookTest, ReleasesWhenTheVmHasMoved) {
    begin_migration();
    a().vmi.facts.node = "n2";
    tell("a");
    EXPECT_EQ(state_of("p1"), "moved");
    EXPECT_FALSE(holds());
}

/// The kubelet deletes a pod that has ended with a grace period of 0. The agent may hear of that
/// while it still has the domain from its last successful poll.
class FinalDeletionTest : public StopHookTest {
protected:
    void SetUp() override {
        begin_migration();
        a().moves.back().phase = migration::MovePhase::running;
        tell("a");
        live(6s);
    }
    void delete_at_once(const std::string& phase) {
        evacuations->take(EvacuationFacts{.vmi_uid = "uid-a",
                                          .pod = ToldPod{.phase = phase, .deletion_grace = 0s}});
        live(1s);
    }
    [[nodiscard]] migration::EvacuationWhy outcome() const {
        return evacuations->followed().at("p1").why();
    }
};

TEST_F(FinalDeletionTest, AMigratedVmIsNotReportedAsTooLate) {
    delete_at_once("Succeeded");
    live(3s);
    EXPECT_EQ(state_of("p1"), "moving");
    EXPECT_FALSE(holds());
    EXPECT_EQ(evacuations->followed().at("p1").line(clock).cancel_in, 6s)
        << "the leader must not cancel while the agent waits for the result";
    a().vmi.facts.node = "n2";
    tell("a");
    EXPECT_EQ(outcome(), migration::EvacuationWhy::moved);
    EXPECT_THAT(steps, Not(Contains("cancel-mark")));
}

TEST_F(FinalDeletionTest, ASilentLauncherWithoutAPodTakesNoSlot) {
    const auto takes_slot = [this] {
        turn();
        evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .unproven = true});
        return evacuations->followed().at("p1").candidate(clock.steady()).running;
    };
    EXPECT_TRUE(takes_slot());
    domains["p1"] = fail(Errc::unavailable, "Transport closed");
    EXPECT_FALSE(takes_slot());
}

TEST_F(FinalDeletionTest, ACrashedLauncherIsReportedAsStopped) {
    domains["p1"] = fail(Errc::unavailable, "Transport closed");
    turn();
    delete_at_once("Failed");
    live(10s);
    EXPECT_EQ(outcome(), migration::EvacuationWhy::stopped);
}

TEST_F(FinalDeletionTest, AFailedPodWhoseLauncherRespondsHasRunOutOfTime) {
    delete_at_once("Failed");
    EXPECT_EQ(outcome(), migration::EvacuationWhy::too_late);
}

TEST_F(FinalDeletionTest, ALauncherThatRespondsAgainIsNotWaitedFor) {
    domains["p1"] = fail(Errc::timed_out, "no answer");
    turn();
    delete_at_once("Failed");
    say("p1", domain_of("a"));
    live(1s);
    EXPECT_EQ(outcome(), migration::EvacuationWhy::too_late);
}

TEST_F(FinalDeletionTest, AForcedDeletionOfARunningPodLeavesNoTime) {
    delete_at_once("Running");
    EXPECT_EQ(outcome(), migration::EvacuationWhy::too_late);
}

TEST_F(FinalDeletionTest, AFailedPodWithASlowLauncherIsStillHeld) {
    domains["p1"] = fail(Errc::timed_out, "no answer");
    evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .pod = ToldPod{.phase = "Failed"}});
    live(11s);
    EXPECT_TRUE(holds());
}

TEST_F(StopHookTest, ThePluginDoesNotHoldWhatTheHookReleased) {
    begin_migration();
    live(50s);
    ASSERT_FALSE(holds());
    evacuations->saw_stop_hooks({});
    live(1s);
    say("p1", marked("a"));
    EXPECT_EQ(allowed("a"), true);
    live(8s);
    EXPECT_THAT(steps, Contains("evict").Times(1));
}

TEST_F(StopHookTest, ThePluginContinuesAHoldWhoseHookTimedOut) {
    begin_migration();
    live(5s);
    evacuations->saw_stop_hooks({});
    say("p1", marked("a"));
    settle();
    EXPECT_EQ(allowed("a"), false);
    EXPECT_EQ(left(), 35s) << "the launcher's 45 s count from SIGTERM";
    EXPECT_THAT(steps, Contains("evict").Times(1));
}

TEST_F(StopHookTest, AnOwnersStopIsReleasedAtOnce) {
    a().vmi.facts.deleting = true;
    start_hook();
    lead();
    EXPECT_FALSE(holds());
    EXPECT_THAT(steps, ElementsAre("read-vmi"));
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
}

TEST_F(StopHookTest, AnOwnersStopAbortsTheRunningMigration) {
    begin_migration();
    auto migrating = domain_of("a");
    migrating.migration.emplace().start = clock.wall();
    say("p1", migrating);
    settle();
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
    a().vmi.facts.deleting = true;
    tell("a");
    EXPECT_THAT(evacuations->to_cancel(), ElementsAre("p1"));
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
    migrating.migration->mode = "PostCopy";
    say("p1", migrating);
    live(5s);
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
}

TEST_F(StopHookTest, AbortsAnOverdueMigrationWithoutALeader) {
    begin_migration();
    auto migrating = domain_of("a");
    migrating.migration.emplace().start = clock.wall();
    say("p1", migrating);
    settle();
    evacuations->lost_leader();
    const auto& machine = evacuations->followed().at("p1").machine();
    while (clock.steady() < machine.cancel_at() + 1s) {
        EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
        clock.advance(1s);
        evacuations->turn(table());
    }
    EXPECT_LT(clock.steady(), machine.stop_by());
    EXPECT_THAT(evacuations->to_cancel(), ElementsAre("p1"));
    migrating.migration->mode = "PostCopy";
    say("p1", migrating);
    clock.advance(4s);
    evacuations->turn(table());
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
}

TEST_F(StopHookTest, AbortsAnOverdueMigrationAfterALeaderlessRelease) {
    auto migrating = domain_of("a");
    migrating.migration.emplace().start = clock.wall();
    say("p1", migrating);
    const auto advance = [this](seconds time) {
        clock.advance(time);
        evacuations->turn(table());
    };
    evacuations->lost_leader();
    advance(50s);
    start_hook();
    advance(0s);
    advance(15s);
    ASSERT_EQ(state_of("p1"), "released");
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty());
    advance(left() - 1s);
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty()) << "the pod may have a longer grace period";
    evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .pod = ToldPod{.grace = 60s}});
    EXPECT_THAT(evacuations->to_cancel(), ElementsAre("p1"));
    advance(60s);
    EXPECT_THAT(evacuations->to_cancel(), IsEmpty()) << "the pod has outlived its stop";
}

TEST_F(StopHookTest, ALivenessKillIsReleasedAtOnce) {
    a().kubelet_stop = KubeletStop::failed_probe;
    start_hook();
    lead();
    EXPECT_FALSE(holds());
    EXPECT_THAT(reason_of("p1"), HasSubstr("liveness"));
}

TEST_F(StopHookTest, AFailedProbeUnderPressureIsNoLivenessKill) {
    passed = 60s;
    a().kubelet_stop = KubeletStop::failed_probe;
    begin_migration();
}

TEST_F(StopHookTest, OtherModesAndLaunchersWithoutAGuestAreReleasedAtOnce) {
    say("p1", std::nullopt);
    start_hook();
    turn();
    EXPECT_FALSE(holds());
    hear_rules(EvacuationMode::observe);
    say("p1", domain_of("a"));
    turn();
    EXPECT_FALSE(holds());
}

TEST_F(StopHookTest, ATargetIsHeldUntilItsGuestArrivesAndThenEvacuated) {
    auto arriving = domain_of("a");
    arriving.status = "Paused";
    arriving.reason = "Migration";
    say("p1", arriving);
    start_hook();
    live(10s);
    EXPECT_TRUE(holds());
    say("p1", domain_of("a"));
    settle();
    EXPECT_THAT(steps, Contains("evict"));
    EXPECT_EQ(left(), 40s);
}

TEST_F(StopHookTest, AStopThatTheKubeletForgotDoesNotSpoilTheNextOne) {
    begin_migration();
    evacuations->saw_stop_hooks({});
    live(100s);
    EXPECT_EQ(state_of("p1"), "none");
    start_hook();
    settle();
    EXPECT_TRUE(holds());
    EXPECT_EQ(left(), 50s);
}

TEST_F(StopHookTest, AHardThresholdDoesNotCutASoftGrace) {
    passed = 40s;
    a().kubelet_stop = KubeletStop::evicted;
    begin_migration();
    passed = 1s;
    live(5s);
    EXPECT_EQ(left(), 25s);
}

TEST_F(StopHookTest, AHardThresholdAloneProvesNoEviction) {
    passed = 1s;
    begin_migration();
    live(5s);
    EXPECT_EQ(left(), 45s);
}

TEST_F(StopHookTest, AProvenHardEvictionIsReleased) {
    passed = 1s;
    a().kubelet_stop = KubeletStop::evicted;
    start_hook();
    settle();
    EXPECT_FALSE(holds());
    EXPECT_THAT(steps, ElementsAre("read-vmi"));
}

TEST_F(StopHookTest, AStorageLimitLeavesNoTime) {
    a().kubelet_stop = KubeletStop::immediate;
    start_hook();
    settle();
    EXPECT_FALSE(holds());
    EXPECT_THAT(steps, ElementsAre("read-vmi"));
}

TEST_F(StopHookTest, AnEvictionThatTheAgentDidNotForeseeHasTheSoftGrace) {
    soft = 40s;
    a().kubelet_stop = KubeletStop::evicted;
    begin_migration();
    EXPECT_EQ(left(), 30s);
}

TEST_F(StopHookTest, ADeletionThatIsReportedLateOverridesAShortSoftGrace) {
    passed = 5s;
    begin_migration();
    live(2s);
    evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .pod = ToldPod{.deletion_grace = 90s}});
    live(3s);
    EXPECT_EQ(left(), 75s);
}

TEST_F(StopHookTest, ARaisedPodGraceCountsInASoftEviction) {
    passed = 300s;
    a().kubelet_stop = KubeletStop::evicted;
    begin_migration();
    evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .pod = ToldPod{.grace = 315s}});
    EXPECT_EQ(left(), 290s);
}

TEST_F(StopHookTest, PodsThatImitateLaunchersTakeNothingFromARealOne) {
    for (int i = 0; i < 50; ++i) {
        say("fake" + std::to_string(i), marked("fake" + std::to_string(i)));
    }
    say("impostor", marked("a"));
    turn();
    for (const auto& [pod, each] : evacuations->followed()) {
        evacuations->take(EvacuationFacts{.vmi_uid = each.vmi_uid(), .unproven = true});
    }
    pass(2s);
    start_hook();
    settle();
    EXPECT_TRUE(holds());
    EXPECT_THAT(steps, ElementsAre("read-vmi", "list-moves", "dry-run", "evict"));
}

TEST_F(StopHookTest, ObserveModeReportsAGuestThatIsAlreadyShuttingDown) {
    hear_rules(EvacuationMode::observe);
    auto stopping = marked("a");
    stopping.first_shutdown_request = clock.wall();
    say("p1", stopping);
    settle();
    tell("a");
    settle();
    EXPECT_THAT(reason_of("p1"), HasSubstr("the stop would be delayed and the VM migrated"));
}

TEST_F(StopHookTest, TheLeaderIsToldWhenToCancelWithoutTheAgent) {
    begin_migration();
    live(1s);
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_EQ(lines[0].cancel_in, 46s);
    EXPECT_EQ(lines[0].cancel_after_loss, 32s);
}

}  // namespace
}  // namespace scout::agent::stop_hook_test
