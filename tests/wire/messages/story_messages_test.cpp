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

}  // namespace
}  // namespace scout::wire::story_messages_test
