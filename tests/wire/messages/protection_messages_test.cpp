// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "cluster/evacuation/stop_holders.h"
#include "fleet/answers.h"
#include "migration/placement/notes.h"
#include "wire/messages/fleet_messages.h"

namespace scout::wire::protection_messages_test {
namespace {

TEST(ProtectionMessagesTest, FieldsDoNotDependOnTheWording) {
    fleet::ProtectionListing sent;
    sent.vms = {{.vmi = "a/b",
                 .answer = {.why = "one; two; three", .timing_size = 8},
                 .advice = "anything",
                 .advises_hook = true,
                 .repair_first = true,
                 .needs_launcher = true,
                 .reserve_too_long = true,
                 .reserve = std::chrono::seconds{30},
                 .older_hook = false}};
    migration::add_note(sent, migration::NoteKind::background, "some-code", "first");
    sent.notes.emplace_back("target nodes are not checked");

    const auto received = from_wire(to_wire(sent)).value();

    EXPECT_EQ(received.vms.at(0).answer.timing_size, 8U);
    EXPECT_TRUE(received.vms.at(0).advises_hook);
    EXPECT_TRUE(received.vms.at(0).repair_first);
    EXPECT_TRUE(received.vms.at(0).needs_launcher);
    EXPECT_TRUE(received.vms.at(0).reserve_too_long);
    EXPECT_EQ(received.vms.at(0).reserve, sent.vms.at(0).reserve);
    EXPECT_EQ(received.vms.at(0).older_hook, false);
    EXPECT_EQ(received.notes, sent.notes);
    EXPECT_EQ(migration::code_of_note(received.note_kinds, sent.notes.at(0)), "some-code");
    EXPECT_EQ(migration::code_of_note(received.note_kinds, sent.notes.at(1)), "");
}

TEST(ProtectionMessagesTest, AnOlderPeersTextGivesTheFields) {
    const std::string timing = "it takes 9 s; it has 45 s, of which 13 s are reserved for it";
    v1::ProtectionResponse response;
    auto& vm = *response.add_vms();
    vm.set_why(timing + "; it is migrating now");
    vm.set_advice(std::string{cluster::get_hook_advice});
    response.add_notes("target nodes are not checked: run it");

    const auto received = from_wire(response).value();

    EXPECT_EQ(received.vms.at(0).answer.timing_size, timing.size());
    EXPECT_FALSE(received.vms.at(0).repair_first);
    EXPECT_FALSE(received.vms.at(0).reserve.has_value());
    EXPECT_FALSE(received.vms.at(0).older_hook.has_value());
    EXPECT_TRUE(received.vms.at(0).advises_hook);
    EXPECT_EQ(migration::code_of_note(received.note_kinds, received.notes.at(0)),
              fleet::target_note_code);
}

TEST(ProtectionMessagesTest, ATimingSizeBeyondTheTextIsCut) {
    v1::ProtectionResponse response;
    auto& vm = *response.add_vms();
    vm.set_why("one");
    vm.set_timing_size(1000);

    EXPECT_EQ(from_wire(response).value().vms.at(0).answer.timing_size, 3U);
}

}  // namespace
}  // namespace scout::wire::protection_messages_test
