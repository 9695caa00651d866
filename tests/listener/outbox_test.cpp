// SPDX-License-Identifier: Apache-2.0
#include "listener/outbox.h"

#include <gmock/gmock.h>

namespace scout::listener::outbox_test {
namespace {

using namespace std::chrono_literals;
using migration::DomainEventKind;

class OutboxTest : public ::testing::Test {
protected:
    void add(const std::string& pod, std::size_t count = 1) {
        for (; count > 0; --count) {
            outbox.add({.pod_uid = pod, .kind = DomainEventKind::reboot}, now);
        }
    }
    /// The pod of each event, or "!" for a gap.
    std::string flush(std::size_t capacity = 1000) {
        std::string sent;
        outbox.flush([&](const migration::DomainEvent& event) {
            sent += event.kind == DomainEventKind::gap ? "!" : event.pod_uid;
            return sent.size() <= capacity;
        });
        return sent.substr(0, capacity);
    }
    std::string replay_after(std::chrono::seconds time) {
        now += time;
        outbox.expire(now);
        outbox.rewind();
        return flush();
    }

    Outbox outbox;
    SteadyTime now;
};

TEST_F(OutboxTest, PodsTakeTurnsAtASlowAgent) {
    add("a", 3);
    add("b");
    EXPECT_EQ(flush(1), "a");
    EXPECT_EQ(flush(1), "b");
    EXPECT_EQ(flush(), "aa");
    EXPECT_EQ(flush(), "");
}

TEST_F(OutboxTest, AFullQueueReportsAGapAndSparesOtherPods) {
    add("a");
    add("b", 500);
    EXPECT_EQ(flush(), "a!" + std::string(Outbox::max_events_per_pod - 1, 'b'));
    add("b");
    EXPECT_EQ(flush(), "b");
}

TEST_F(OutboxTest, SentEventsOfAPodExpireTogether) {
    add("a");
    EXPECT_EQ(replay_after(100s), "a");
    add("a");
    EXPECT_EQ(flush(), "a");
    EXPECT_EQ(replay_after(100s), "aa");
    EXPECT_EQ(replay_after(100s), "");
}

TEST_F(OutboxTest, UnsentEventsWaitLonger) {
    add("a");
    now += 2min;
    add("b");
    EXPECT_EQ(replay_after(9min), "b");
}

}  // namespace
}  // namespace scout::listener::outbox_test
