// SPDX-License-Identifier: Apache-2.0
// Stops stay held while the leader or the agent is replaced.
#include "agent/evacuation/handover.h"

#include <chrono>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "agent/evacuation/evacuations.h"
#include "tests/agent/evacuation/evacuations_fixture.h"
#include "tests/support/temporary_folder.h"

namespace scout::agent::handover_test {
namespace {

using namespace std::chrono_literals;

class HandoverTest : public EvacuationsFixture {
protected:
    void save() {
        const auto handover = evacuations->handover();
        ASSERT_TRUE(handover);
        ASSERT_TRUE(write_handover(file, handover.value_or(Handover{})));
    }
    /// Whether a stop that begins now is still held after ten seconds without a leader.
    [[nodiscard]] bool holds_new_stop() {
        vm("a");
        say("p1", marked("a"));
        live(10s);
        return allowed("a") == false;
    }

    /// The next agent finds a stop that began 100 s ago. KubeVirt's default grace period is 45 s.
    void inherit_old_stop() {
        hear_rules();
        const auto handover = evacuations->handover().value_or(Handover{});
        start_agent();
        evacuations->remember({.marks = {{"p1", clock.steady() - 100s}}});
        evacuations->take(handover);
        vm("a");
        auto domain = marked("a");
        domain.migration.emplace().start = clock.wall();
        say("p1", domain);
        turn();
    }
    void report_grace(std::chrono::seconds launcher) {
        const ToldPod pod{.grace = launcher + 15s, .launcher_grace = launcher};
        evacuations->take(EvacuationFacts{.vmi_uid = "uid-a", .pod = pod});
        turn();
    }

    scout::test::TemporaryFolder folder;
    std::filesystem::path file = folder.path() / "handover";
};

TEST_F(HandoverTest, AnIdleAgentHoldsStopsDuringALeaderChange) {
    hear_rules();
    pass(3600s);
    evacuations->lost_leader();

    EXPECT_TRUE(holds_new_stop());
}

TEST_F(HandoverTest, TheNextAgentHoldsStopsBeforeItReachesALeader) {
    hear_rules(EvacuationMode::act, migration::Escalation::post_copy);
    pass(3600s);
    save();
    start_agent();

    const auto handover = take_handover(file, clock.steady());
    ASSERT_TRUE(handover);
    evacuations->take(*handover);

    EXPECT_EQ(handover->rules.eviction_strategy, "LiveMigrate");
    EXPECT_EQ(handover->rules.escalation, migration::Escalation::post_copy);
    EXPECT_FALSE(std::filesystem::exists(file));
    EXPECT_TRUE(holds_new_stop());
}

TEST_F(HandoverTest, TheNextAgentKeepsTheWholeGracePeriod) {
    hear_rules();
    evacuations->take(
        EvacuationRules{.mode = EvacuationMode::act, .whole_grace = true, .no_plugin = true});
    save();
    const auto rules = take_handover(file, clock.steady()).value().rules;
    EXPECT_TRUE(rules.whole_grace);
    EXPECT_TRUE(rules.no_plugin);
}

TEST_F(HandoverTest, TheNextAgentKeepsAnExtendedGracePeriod) {
    inherit_old_stop();
    pass(20s);
    EXPECT_EQ(allowed("a"), false);
    EXPECT_TRUE(evacuations->to_cancel().empty());

    report_grace(300s);

    EXPECT_EQ(allowed("a"), false);
    EXPECT_EQ(evacuations->followed().at("p1").machine().stop_by(), clock.steady() + 170s);
}

TEST_F(HandoverTest, AnInheritedStopEndsOnceItIsKnownToBeOverdue) {
    inherit_old_stop();
    report_grace(45s);
    EXPECT_EQ(allowed("a"), true);
}

TEST_F(HandoverTest, AnInheritedStopDoesNotWaitLongForALeader) {
    inherit_old_stop();
    pass(25s);
    turn();
    EXPECT_EQ(allowed("a"), true);
    EXPECT_TRUE(evacuations->to_cancel().empty()) << "the migration may still have time";
}

TEST_F(HandoverTest, OnlyModeActIsHandedOver) {
    EXPECT_FALSE(evacuations->handover());
    hear_rules(EvacuationMode::observe);
    EXPECT_FALSE(evacuations->handover());
}

TEST_F(HandoverTest, RulesOfAnotherTimeAreIgnored) {
    hear_rules();
    for (const auto offset : {-1s, 60s}) {
        save();
        const auto handover = take_handover(file, clock.steady() + offset);
        ASSERT_FALSE(handover);
        EXPECT_EQ(handover.error().code, Errc::not_found);
    }
}

TEST_F(HandoverTest, ADamagedFileIsAnError) {
    for (const auto* text :
         {"", "1 10 60", "9000000000000000000 10 60 0 1 none \"\"", "1 10 -60 0 1 none \"\""}) {
        std::ofstream{file} << text;
        const auto handover = take_handover(file, clock.steady());
        ASSERT_FALSE(handover) << text;
        EXPECT_EQ(handover.error().code, Errc::invalid) << text;
    }
}

TEST_F(HandoverTest, TheGracePeriodOfAStopIsKeptOnACrowdedNode) {
    hear_rules();
    migration::PodStandings pods{{"p1", {.grace = 60s}}};
    for (int i = 0; i < 1'000; ++i) {
        pods["other-" + std::to_string(i)] = {.grace = 60s};
    }
    evacuations->take(pods);
    say("p1", marked("a"));
    turn();
    evacuations->take(EvacuationFacts{
        .vmi_uid = "uid-a", .vmi = vm("a").vmi, .pod = ToldPod{.deletion_grace = 25s}});
    save();
    start_agent();

    evacuations->take(take_handover(file, clock.steady()).value());
    turn();

    EXPECT_EQ(evacuations->followed().at("p1").machine().stop_by(), clock.steady() + 15s);
}

TEST_F(HandoverTest, ACutLineGivesNoShorterGracePeriod) {
    const auto text = format_handover({.leader_heard = clock.steady(),
                                       .pods = {{"p1", {.grace = 300s, .launcher_grace = 285s}}}});
    EXPECT_EQ(parse_handover(text, clock.steady()).value().pods.size(), 1U);
    for (std::size_t size = 0; size < text.size(); ++size) {
        EXPECT_TRUE(
            parse_handover(text.substr(0, size), clock.steady()).value_or(Handover{}).pods.empty());
    }
}

TEST_F(HandoverTest, SavedRulesDoNotOverrideALeaders) {
    hear_rules(EvacuationMode::observe);
    evacuations->take(Handover{.rules = {.mode = EvacuationMode::act}});
    EXPECT_FALSE(evacuations->handover());
}

TEST_F(HandoverTest, SavedGracePeriodsAlsoApplyToAStopThatIsAlreadyHeld) {
    inherit_old_stop();
    evacuations->take(Handover{.pods = {{"p1", {.grace = 60s}}}});
    turn();
    EXPECT_EQ(allowed("a"), true);
}

}  // namespace
}  // namespace scout::agent::handover_test
