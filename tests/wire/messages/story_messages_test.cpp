// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "wire/messages/fleet_messages.h"

namespace scout::wire::story_messages_test {
namespace {

v1::WhyResponse response_for(migration::Cause cause) {
    cluster::CauseStory story;
    story.answer.cause = cause;
    return to_wire(story);
}

TEST(StoryMessagesTest, ACauseThatOlderClientsRejectTravelsInItsOwnField) {
    const auto response = response_for(migration::Cause::pod_delete);

    EXPECT_EQ(response.cause(), "unknown");
    EXPECT_EQ(from_wire(response).value().answer.cause, migration::Cause::pod_delete);
}

TEST(StoryMessagesTest, AReleasedCauseStaysInItsField) {
    const auto response = response_for(migration::Cause::guest_shutdown);

    EXPECT_EQ(response.cause(), "guest-shutdown");
    EXPECT_EQ(response.added_cause(), "");
}

TEST(StoryMessagesTest, ContradictionsAndVmiCommandsAreFoundInAnOlderPeersText) {
    cluster::CauseStory story;
    story.answer =
        migration::find_cause({.pod_reason = "Preempting", .disruption = "DeletionByTaintManager"});
    ASSERT_EQ(story.answer.contradictions.size(), 1U);
    const migration::MoveInputs timeout{
        .vmi = "a/b", .failed = true, .failure = "Live migration has been aborted"};
    const migration::MoveInputs no_node{.vmi = "a/b", .clues = {{.reason = "FailedScheduling"}}};
    for (const auto& move : {timeout, no_node}) {
        const auto sent = migration::diagnose_move(move, {});
        story.moves = {{.diagnosis = sent}};
        auto response = to_wire(story);
        response.clear_contradicts();
        response.mutable_moves(0)->mutable_diagnosis()->clear_vmi_command_at();
        const auto received = from_wire(response).value();

        EXPECT_LT(sent.vmi_command_at, sent.next_step.size());
        EXPECT_EQ(received.moves.at(0).diagnosis.value().vmi_command_at, sent.vmi_command_at);
        EXPECT_EQ(received.answer.contradictions, story.answer.contradictions);
    }
}

TEST(StoryMessagesTest, FieldsDoNotDependOnTheWording) {
    cluster::CauseStory story;
    story.answer.evidence = {"contradiction in a pod's message", "other"};
    story.answer.contradictions = {"other"};
    story.answer.advice = "do this";
    story.moves = {
        {.diagnosis = migration::MoveDiagnosis{.next_step = "look: command", .vmi_command_at = 4}}};

    const auto received = from_wire(to_wire(story)).value();

    EXPECT_EQ(received.answer.contradictions, story.answer.contradictions);
    EXPECT_EQ(received.answer.advice, "do this");
    EXPECT_EQ(received.moves.at(0).diagnosis.value().vmi_command_at, 4U);
}

}  // namespace
}  // namespace scout::wire::story_messages_test
