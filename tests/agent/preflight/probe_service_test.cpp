// SPDX-License-Identifier: Apache-2.0
#include "agent/preflight/probe_service.h"

#include <boost/asio/io_context.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/agent/fake_launchers.h"
#include "tests/support/run_to_end.h"

namespace scout::agent::probe_service_test {
namespace {

class HeedMigrationsTest : public testing::Test {
protected:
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
    launchers.on_ask = [this] { station.set_migrating(launchers.rounds >= 3); };
    heed();

    EXPECT_GE(launchers.rounds, 3U);
    EXPECT_LT(launchers.rounds, 10U) << "by itself the session ends after twenty";
    EXPECT_EQ(launchers.asked, 0U) << "hurried questions are for VMs that are being stopped";
    EXPECT_FALSE(station.fills_path());
    EXPECT_THAT(admit(true).withheld, testing::HasSubstr("while a VM migrates"));
}

TEST_F(HeedMigrationsTest, LaunchersAreLeftAloneWhileNothingFillsThePath) {
    ASSERT_EQ(admit(false).run_bytes, 0U);
    heed();

    EXPECT_EQ(launchers.rounds, 1U);
}

TEST_F(HeedMigrationsTest, TheDirtyRateIsNeitherMissingNorAnOldOne) {
    launchers.rate = 20;
    EXPECT_EQ(test::run_to_end(loop, measure_dirty_rate(&launchers, "p1")), 20U);
    launchers.measured_rate = 1500;
    EXPECT_EQ(test::run_to_end(loop, measure_dirty_rate(&launchers, "p1")), 20U);
}

}  // namespace

}  // namespace scout::agent::probe_service_test
