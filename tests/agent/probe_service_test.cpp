// SPDX-License-Identifier: Apache-2.0
#include "agent/probe_service.h"

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/agent/fake_launchers.h"
#include "tests/support/run_to_end.h"

namespace scout::agent {
namespace {

class HeedMigrationsTest : public testing::Test {
protected:
    HeedMigrationsTest() { launchers.say("p1", test::domain_of("a", false)); }

    [[nodiscard]] probe::Ticket admit(bool throughput) {
        return station.admit("127.0.0.1", throughput, "test").value();
    }
    void heed() { test::run_to_end(loop, heed_migrations(&launchers, &station)); }

    asio::io_context loop{1};
    SystemClock clock;
    test::FakeLaunchers launchers;
    probe::Station station{{}, clock};
};

TEST_F(HeedMigrationsTest, AMigrationThatBeginsEndsTheProbeWithoutTheUsualRound) {
    ASSERT_GT(admit(true).run_bytes, 0U);
    launchers.on_ask = [this] {
        if (launchers.asked == 3) {
            auto arriving = test::domain_of("b", false);
            arriving.status = "Paused";
            arriving.reason = "Migration";
            launchers.say("p2", arriving);
        }
    };
    heed();

    EXPECT_LT(launchers.asked, 20U) << "by itself the session ends after a hundred";
    EXPECT_FALSE(station.fills_path());
    EXPECT_THAT(admit(true).withheld, testing::HasSubstr("while a VM migrates"));
}

TEST_F(HeedMigrationsTest, LaunchersAreLeftAloneWhileNothingFillsThePath) {
    ASSERT_EQ(admit(false).run_bytes, 0U);
    heed();

    EXPECT_EQ(launchers.asked, 1U);
}

}  // namespace

}  // namespace scout::agent
