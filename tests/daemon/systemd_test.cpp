// SPDX-License-Identifier: Apache-2.0
#include "daemon/systemd.h"

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/daemon/notify_socket.h"
#include "tests/support/run_to_end.h"

namespace scout::daemon::systemd_test {
namespace {

using namespace std::chrono_literals;

Task<> receive_pets(const test::NotifySocket* manager, int count) {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (count > 0) {
        timer.expires_after(1ms);
        co_await timer.async_wait(asio::use_awaitable);
        count -= manager->poll() == "WATCHDOG=1" ? 1 : 0;
    }
}

Task<> pet_until_received(const test::NotifySocket* manager, int count) {
    using namespace asio::experimental::awaitable_operators;
    co_await (pet_watchdog() || receive_pets(manager, count));
}

TEST(SystemdTest, TellsReadyAndStoppingInTheManagersWords) {
    const test::NotifySocket manager;

    notify_ready("serving\n1 node");
    notify_stopping("bye");

    EXPECT_EQ(manager.next(), "READY=1\nSTATUS=serving 1 node");
    EXPECT_EQ(manager.next(), "STOPPING=1\nSTATUS=bye");
}

TEST(SystemdTest, PetsTheWatchdogFourTimesInItsInterval) {
    const test::NotifySocket manager;
    ::setenv("WATCHDOG_USEC", "80000", 1);
    ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
    ASSERT_EQ(watchdog_interval(), 20ms);
    asio::io_context loop{1};
    const auto begun = std::chrono::steady_clock::now();

    test::run_to_end(loop, pet_until_received(&manager, 5));

    // Four intervals separate five notifications. Load can only lengthen them.
    EXPECT_GE(std::chrono::steady_clock::now() - begun, 4 * 20ms);
}

TEST(SystemdTest, IsSilentWithoutAManager) {
    asio::io_context loop{1};

    EXPECT_EQ(watchdog_interval(), std::nullopt);
    test::run_to_end(loop, pet_watchdog());
    notify_ready("nobody listens");
}

TEST(SystemdTest, LeavesTheWatchdogOfAnotherProcessAlone) {
    const test::NotifySocket manager;
    ::setenv("WATCHDOG_USEC", "80000", 1);
    ::setenv("WATCHDOG_PID", "1", 1);

    EXPECT_EQ(watchdog_interval(), std::nullopt);
}

}  // namespace
}  // namespace scout::daemon::systemd_test
