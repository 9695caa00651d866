// SPDX-License-Identifier: Apache-2.0
#include "agent/report/move_watch.h"

#include <chrono>
#include <string>

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>

#include "base/async/task_scope.h"
#include "tests/agent/fake_launchers.h"
#include "tests/support/run_to_end.h"

namespace scout::agent::move_watch_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

/// Waits until the test lets time pass or somebody wakes it.
class HeldPacer final : public Pacer {
public:
    explicit HeldPacer(asio::io_context& loop)
        : timer_(loop, asio::steady_timer::time_point::max()) {}

    [[nodiscard]] SteadyTime now() const override { return now_; }
    Task<> wait_until(SteadyTime time) override {
        waits_until = time;
        while (now_ < time && !woken_) {
            // Throws in a coroutine that was cancelled, and ends it.
            co_await timer_.async_wait(as_result);
        }
        woken_ = false;
    }
    void wake() override {
        woken_ = true;
        timer_.cancel();
    }
    void pass(std::chrono::milliseconds time) {
        now_ += time;
        timer_.cancel();
    }

    SteadyTime waits_until{};

private:
    SteadyTime now_{1h};
    asio::steady_timer timer_;
    bool woken_ = false;
};

launcher::Domain moving(const std::string& vm) {
    auto domain = test::domain_of(vm, false);
    domain.migration =
        launcher::MigrationMetadata{.uid = "move-" + vm, .start = WallTime{}, .mode = "PreCopy"};
    return domain;
}

launcher::DomainStats numbers(std::uint64_t remaining) {
    launcher::DomainStats stats;
    stats.job = {.data_total = 1000,
                 .data_processed = 1000 - remaining,
                 .data_remaining = remaining,
                 .memory_bps = 100,
                 .dirty_rate = 10};
    return stats;
}

class MoveWatchTest : public testing::Test {
protected:
    MoveWatchTest() {
        scope.spawn("moves", [this] { return watch.run(); });
        turn();
    }
    ~MoveWatchTest() override { test::run_to_end(loop, scope.close()); }

    void turn() {
        loop.restart();
        loop.poll();
    }
    void pass(std::chrono::milliseconds time) {
        pacer.pass(time);
        turn();
    }
    std::vector<std::string> told() {
        std::vector<std::string> out;
        if (const auto message = watch.next()) {
            for (const auto& job : message->jobs) {
                out.push_back(job.vmi_uid + " " + job.move_uid + " " +
                              std::to_string(job.remaining.value_or(0)));
            }
            ++messages;
        }
        return out;
    }

    asio::io_context loop;
    test::FakeLaunchers launchers;
    HeldPacer pacer{loop};
    int wakes = 0;
    int messages = 0;
    MoveWatch watch{{.launchers = launchers, .pacer = pacer, .tell = [this] { ++wakes; }}};
    TaskScope scope{loop.get_executor()};
};

TEST_F(MoveWatchTest, NobodyIsAskedWhileNobodyMoves) {
    for (unsigned i = 0; i < 50; ++i) {
        launchers.say("pod-" + std::to_string(i), test::domain_of("vm", false));
    }
    pass(1h);

    EXPECT_EQ(launchers.stats_asked, 0U);
    EXPECT_EQ(pacer.waits_until, SteadyTime::max());
    EXPECT_FALSE(watch.next());
    EXPECT_EQ(wakes, 0);
}

TEST_F(MoveWatchTest, OneThatMovesIsReadAtOnceThenAsOftenAsItTellsNews) {
    launchers.say("idle", test::domain_of("idle", false));
    launchers.numbers = numbers(900);
    launchers.say("pod", moving("web"));
    turn();
    EXPECT_EQ(launchers.stats_asked, 1U);
    EXPECT_THAT(told(), ElementsAre("uid-web move-web 900"));
    EXPECT_FALSE(watch.next()) << "told once";

    launchers.numbers = numbers(500);
    pass(3s);
    launchers.say("pod", moving("web"));
    turn();
    EXPECT_EQ(launchers.stats_asked, 1U) << "it would remember the last answer still";
    pass(1s);
    EXPECT_EQ(launchers.stats_asked, 2U);
    EXPECT_THAT(told(), ElementsAre("uid-web move-web 500"));
    EXPECT_EQ(wakes, 2);
}

TEST_F(MoveWatchTest, TheEndIsToldOnce) {
    launchers.numbers = numbers(900);
    launchers.say("pod", moving("web"));
    turn();
    EXPECT_THAT(told(), SizeIs(1));

    auto ended = moving("web");
    ended.migration->end = WallTime{};
    launchers.say("pod", ended);
    pass(4s);
    EXPECT_THAT(told(), IsEmpty());
    EXPECT_EQ(messages, 2);
    pass(1h);
    EXPECT_FALSE(watch.next());
    EXPECT_EQ(launchers.stats_asked, 1U);
}

TEST_F(MoveWatchTest, WhatTellsNothingIsLeftOut) {
    launchers.say("pod", moving("web"));
    turn();
    EXPECT_EQ(launchers.stats_asked, 1U);
    EXPECT_FALSE(watch.next());

    launchers.numbers = launcher::DomainStats{};
    pass(4s);
    EXPECT_EQ(launchers.stats_asked, 2U);
    EXPECT_FALSE(watch.next()) << "libvirt has no job of it yet";
}

TEST_F(MoveWatchTest, GuestsThatComeOrFailedToGoAreNotAsked) {
    auto comes = test::domain_of("comes", false);
    comes.status = "Paused";
    comes.reason = "Migration";
    launchers.say("target", comes);
    auto failed = moving("failed");
    failed.migration->failed = true;
    launchers.say("failed", failed);
    auto gone = moving("gone");
    gone.status = "Shutoff";
    launchers.say("gone", gone);
    pass(1min);

    EXPECT_EQ(launchers.stats_asked, 0U);
}

TEST_F(MoveWatchTest, AGuestThatDoesNotRunHereIsTold) {
    launchers.numbers = numbers(900);
    auto switched = moving("web");
    switched.status = "Paused";
    switched.reason = "Postcopy";
    switched.migration->mode = "PostCopy";
    launchers.say("pod", switched);
    turn();
    const auto first = watch.next();
    ASSERT_TRUE(first);
    ASSERT_THAT(first->jobs, SizeIs(1));
    EXPECT_TRUE(first->jobs[0].source_stopped);
    EXPECT_EQ(first->jobs[0].dirty_rate, 10U);

    switched.migration->mode = "Paused";  // so that it converges
    launchers.say("pod", switched);
    pass(4s);
    const auto paused = watch.next();
    ASSERT_TRUE(paused);
    ASSERT_THAT(paused->jobs, SizeIs(1));
    EXPECT_TRUE(paused->jobs[0].source_stopped);
}

TEST_F(MoveWatchTest, ANewStreamHearsWhatIsReadAfterItsBegin) {
    launchers.numbers = numbers(900);
    launchers.say("pod", moving("web"));
    turn();

    watch.connected();
    EXPECT_FALSE(watch.next()) << "it may be old: nobody took it";
    launchers.numbers = numbers(100);
    pass(4s);
    EXPECT_THAT(told(), ElementsAre("uid-web move-web 100"));
}

}  // namespace
}  // namespace scout::agent::move_watch_test
