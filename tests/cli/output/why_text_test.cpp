// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <string>

#include <gmock/gmock.h>

#include "cli/diagnosis/why_answers.h"
#include "cli/diagnosis/why_history.h"

namespace scout::cli::why_text_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

cluster::CauseStory long_story() {
    cluster::CauseStory story;
    story.vmi = "shop/db";
    story.pod = "virt-launcher-db-abcde";
    story.node = "n1";
    story.answer = {.cause = migration::Cause::node_pressure,
                    .resource = {},
                    .evidence = {"pod event a", "pod event b", "pod event c", "pod event d",
                                 "contradiction: the evidence allows more than one cause"},
                    .certain = false,
                    .ended = true};
    story.answer.contradictions = {story.answer.evidence.back()};
    for (int i = 0; i < 50; ++i) {
        cluster::PastMove move;
        move.name = "m" + std::to_string(i);
        move.phase = "Failed";
        move.failure = "no\nroom";
        story.moves.push_back(move);
    }
    return story;
}

std::ptrdiff_t lines(const std::string& text) {
    return std::count(text.begin(), text.end(), '\n');
}

std::string text_of(const cluster::CauseStory& story, const TableStyle& style = {}) {
    return to_table(VmWhy{{.story = story}}, style);
}

TEST(WhyTextTest, StaysShortHoweverMuchIsKept) {
    const auto text = text_of(long_story());

    EXPECT_EQ(lines(text), 11) << text;
    EXPECT_TRUE(text.starts_with("shop/db is down. It ended, probably because node n1 was low on"))
        << text;
    EXPECT_THAT(text, HasSubstr("pod event c\nEvidence:     contradiction: the evidence allows "
                                "more than one cause (1 more with -o wide)"));
    EXPECT_THAT(text,
                HasSubstr("m0: Failed (no\\nroom), requested by user (49 more with -o wide)"));
}

TEST(WhyTextTest, ACertainCauseShowsOnlyTheDecidingEvidence) {
    auto story = long_story();
    story.answer.certain = true;
    story.answer.evidence.pop_back();
    story.moves.clear();

    const auto text = text_of(story);

    EXPECT_EQ(lines(text), 7) << text;
    EXPECT_THAT(text, HasSubstr("pod event a (3 more with -o wide)"));
}

TEST(WhyTextTest, WrapsToTheTerminal) {
    EXPECT_THAT(text_of(long_story(), {.columns = 60}),
                HasSubstr("more than\n              one cause"));
}

/// An act is told in the place of a migration before it, or after the end that it preceded.
TEST(WhyTextTest, OfAnActAndAMigrationTheOneThatTellsMoreHasTheLine) {
    const WallTime noon{std::chrono::hours{24 * 365}};
    auto story = long_story();
    story.moves.resize(1);
    story.acts = {{.at = noon + 9s, .reason = "LauncherEnded", .text = "it ended"},
                  {.at = noon, .reason = "EvacuationGivenUp", .text = "too late"}};
    const auto told = [&story] { return text_of(story); };

    story.moves[0].created = noon - 1s;
    EXPECT_EQ(lines(told()), 11) << told();
    EXPECT_THAT(told(),
                HasSubstr("virt-scout:   gave up at 1971-01-01T00:00:00Z: too late (2 more"));
    story.moves[0].created = noon + 1s;
    EXPECT_EQ(lines(told()), 11) << told();
    EXPECT_THAT(told(), HasSubstr("requested by user (2 more with -o wide"));
    story.ended = noon;
    EXPECT_THAT(told(), HasSubstr("gave up at"));
    story.answer.evidence.clear();
    EXPECT_EQ(lines(told()), 8) << "there is room for both" << told();
}

TEST(WhyTextTest, OfAnEndThatOnlyVirtScoutSawThatIsSaid) {
    auto story = long_story();
    story.moves.clear();
    story.acts = {{.at = {}, .reason = "LauncherEnded", .text = "it ended"}};
    EXPECT_EQ(lines(text_of(story)), 10);

    story.answer.cause = migration::Cause::unknown;
    EXPECT_THAT(text_of(story), HasSubstr("virt-scout:   LauncherEnded: it ended"));
}

TEST(WhyTextTest, WideHasAll) {
    TableStyle style;
    style.wide = true;

    EXPECT_EQ(lines(text_of(long_story(), style)), 61);
}

TEST(WhyHistoryTest, AnEarlierEndDoesNotExplainALaterOne) {
    auto history = long_story();
    history.ended = WallTime{1h};
    auto story = long_story();
    story.pod = "virt-launcher-db-later";
    story.answer.cause = migration::Cause::unknown;
    story.ended = WallTime{2h};

    add_history(story, history);
    EXPECT_EQ(story.answer.cause, migration::Cause::unknown);
    EXPECT_EQ(story.moves.size(), history.moves.size());

    history.ended = WallTime{3h};
    add_history(story, history);
    EXPECT_EQ(story.answer.cause, migration::Cause::node_pressure);
    EXPECT_EQ(story.pod, history.pod);
}

TEST(WhyHistoryTest, ALauncherThatIsBeingStoppedComesFirst) {
    auto story = long_story();
    story.pod = "virt-launcher-db-later";
    story.answer.cause = migration::Cause::taint;
    story.answer.ended = false;

    add_history(story, long_story());

    EXPECT_EQ(story.answer.cause, migration::Cause::taint);
}

}  // namespace
}  // namespace scout::cli::why_text_test
