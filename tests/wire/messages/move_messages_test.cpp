// SPDX-License-Identifier: Apache-2.0
#include "wire/messages/move_messages.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "wire/messages/checks.h"

namespace scout::wire::move_messages_test {
namespace {

namespace v1 = virt_scout::v1;
using migration::MoveJob;
using testing::HasSubstr;
using testing::SizeIs;

TEST(MoveMessagesTest, EveryJobComesBackAsItWas) {
    const std::vector<MoveJob> jobs{{.vmi_uid = "a",
                                     .move_uid = "m",
                                     .source_stopped = true,
                                     .total = 9,
                                     .remaining = 0,
                                     .copy_rate = 3,
                                     .dirty_rate = 2},
                                    {.vmi_uid = "b", .move_uid = ""}};

    const auto back = from_wire(to_wire(jobs));

    ASSERT_TRUE(back) << back.error().message;
    EXPECT_EQ(*back, jobs);
}

TEST(MoveMessagesTest, NoMoreIsSentThanIsTaken) {
    const std::vector<MoveJob> jobs(
        migration::most_move_jobs + 1,
        {.vmi_uid = std::string(300, 'x') + "\xff", .move_uid = "\xff"});

    const auto back = from_wire(to_wire(jobs));

    ASSERT_TRUE(back) << back.error().message;
    ASSERT_THAT(*back, SizeIs(migration::most_move_jobs));
    EXPECT_THAT(back->front().vmi_uid, SizeIs(name_limit));
    EXPECT_EQ(back->front().move_uid, "?");
}

TEST(MoveMessagesTest, WhatNoAgentOfOursSendsIsRefused) {
    v1::MoveJobs many;
    for (std::size_t i = 0; i <= migration::most_move_jobs; ++i) {
        many.add_jobs()->set_vmi_uid("a");
    }
    EXPECT_THAT(from_wire(many).error().message, HasSubstr("jobs"));
    v1::MoveJobs nameless;
    nameless.add_jobs();
    EXPECT_THAT(from_wire(nameless).error().message, HasSubstr("jobs.vmi_uid: expected a UID"));
    v1::MoveJobs huge;
    huge.add_jobs()->set_vmi_uid(std::string(name_limit + 1, 'x'));
    EXPECT_THAT(from_wire(huge).error().message, HasSubstr("jobs.vmi_uid"));
}

}  // namespace
}  // namespace scout::wire::move_messages_test
