// SPDX-License-Identifier: Apache-2.0
#include "probe/station.h"

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include "probe/measure.h"
#include "probe/protocol.h"
#include "probe/sync_port.h"
#include "tests/support/wait_until.h"

namespace scout::probe::station_test {
namespace {

using namespace std::chrono_literals;
using testing::Each;
using testing::Field;
using testing::HasSubstr;

class AheadClock final : public Clock {
public:
    [[nodiscard]] SteadyTime steady() const override {
        return SystemClock{}.steady() + skipped.load();
    }
    [[nodiscard]] WallTime wall() const override { return SystemClock{}.wall() + 10min; }

    std::atomic<std::chrono::seconds> skipped{0s};
};

class StationTest : public testing::Test {
protected:
    /// As the agent does before it has threads. ThreadSanitizer cannot see the guard under which
    /// spdlog makes its logger.
    StationTest() {
        static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
        spdlog::set_level(spdlog::level::info);
    }

    [[nodiscard]] Ticket admit(bool throughput) {
        return far.admit("127.0.0.1", throughput, "test").value();
    }
    [[nodiscard]] Path probe(Ticket ticket) {
        return near.probe(std::move(ticket), "test", budget).value();
    }
    [[nodiscard]] static Endpoint at(std::uint16_t port) {
        return {parse_address("127.0.0.1").value(), port};
    }
    [[nodiscard]] bool closes(const Ticket& ticket) const {
        return test::wait_until(
            [&] { return !Link::dial(at(ticket.ports.at(0)), SOCK_STREAM, budget); });
    }

    SystemClock clock;
    AheadClock ahead;
    Budget budget{clock, 2min};
    Station near{{.time = 20s}, clock};
    Station far{{.bytes = 16 << 20, .time = 20s}, ahead};
};

TEST_F(StationTest, MeasuresAllAndClosesItsPorts) {
    const auto ticket = admit(true);
    const auto path = probe(ticket);

    EXPECT_EQ(path.ports.size(), 4U);
    EXPECT_THAT(path.ports, Each(Field(&PortReach::reach, Reach::open)));
    EXPECT_EQ(path.source_interface, "lo");
    EXPECT_GT(path.udp.p50_us, 0U);
    EXPECT_GT(path.stream.p50_us, 0U);
    EXPECT_EQ(path.mtu.passed_bytes, largest_packet);
    EXPECT_EQ(path.mtu_back.passed_bytes, largest_packet);
    EXPECT_NEAR(static_cast<double>(path.clock_ahead_ms.value_or(0)), 600'000, 5'000);
    EXPECT_EQ(path.throughput.size(), 8U) << path.cut_short;
    EXPECT_TRUE(closes(ticket));
}

TEST_F(StationTest, NeedsNoIpv4) {
    if (interface_of(parse_address("::1").value()).empty()) {
        GTEST_SKIP() << "no IPv6 here";
    }
    EXPECT_EQ(probe(far.admit("::1", false, "test").value()).mtu.passed_bytes, largest_packet);
}

TEST_F(StationTest, TellsRefusedFromResetAndFromSilent) {
    const auto mute = Link::listen(false, SOCK_STREAM).value();
    auto ticket = admit(false);
    ticket.token = std::string(token_bytes, '0');
    ticket.ports = {1, ticket.ports[0], mute.local().port()};
    const auto ports = probe(ticket).ports;

    EXPECT_EQ(ports.at(0).reach, Reach::refused);
    EXPECT_EQ(ports.at(1).reach, Reach::reset);
    EXPECT_EQ(ports.at(2).reach, Reach::silent);
}

TEST_F(StationTest, TheProbedSideSetsTheBounds) {
    const auto bytes_for = [this](const Ticket& ticket) {
        constexpr char raw_back = 6;
        auto link = Link::dial(at(ticket.ports[0]), SOCK_STREAM, budget).value();
        EXPECT_TRUE(link.write(ticket.token + raw_back, budget));
        std::size_t all = 0;
        while (const auto more = link.skip(budget)) {
            all += more;
        }
        return all;
    };
    EXPECT_EQ(bytes_for(admit(false)), 0U);
    const auto ticket = admit(true);
    EXPECT_EQ(bytes_for(ticket), 1U + (16U << 20U));
    EXPECT_EQ(bytes_for(ticket), 1U);
}

TEST_F(StationTest, OneFillsThePathAtATimeAndFourProbe) {
    EXPECT_GT(admit(true).run_bytes, 0U);
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(admit(true).run_bytes, 0U);
    }
    EXPECT_FALSE(far.admit("127.0.0.1", false, "test"));
}

TEST_F(StationTest, AMigrationEndsItAndTheBucketRunsDry) {
    for (int i = 0; i < 3; ++i) {
        const auto ticket = admit(true);
        ASSERT_GT(ticket.run_bytes, 0U);
        auto link = Link::dial(at(ticket.ports[0]), SOCK_STREAM, budget).value();
        char echo = 0;
        ASSERT_TRUE(link.write(ticket.token + ask_echo, budget) &&
                    link.read(bytes_of(echo), budget));
        far.set_migrating(true);
        ASSERT_TRUE(closes(ticket));
        far.set_migrating(false);
    }
    EXPECT_THAT(admit(true).withheld, HasSubstr("too often"));
    ahead.skipped = 1min;
    far.set_migrating(true);
    EXPECT_THAT(admit(true).withheld, HasSubstr("migrates"));
    far.set_migrating(false);
    EXPECT_EQ(admit(true).withheld, "");
}

TEST_F(StationTest, AMigrationOnTheProbersNodeEndsItsStreams) {
    Station endless{{.bytes = std::uint64_t{1} << 50U, .time = 40s}, clock};
    auto path = std::async(std::launch::async, [this, &endless] {
        return near.probe(endless.admit("127.0.0.1", true, "test").value(), "test", budget);
    });
    EXPECT_TRUE(test::wait_until([this] { return near.fills_path(); }));
    near.set_migrating(true);

    const auto ended = path.get();
    EXPECT_THAT(ended ? ended->cut_short : ended.error().message, HasSubstr("migrat"));
}

TEST_F(StationTest, ATimeThatIsOverIsNoFaultOfThePath) {
    EXPECT_EQ(measure(admit(false), budget.part(0s)).error().code, Errc::cancelled);
    EXPECT_EQ(dial_sync_port(at(1), budget.part(0s)).reach, Reach::untried);
    EXPECT_EQ(dial_sync_port(at(1), budget).reach, Reach::refused);
}

TEST(RoundTripsTest, AreSummedUp) {
    const auto trips = round_trips({30, 10, 20, 90, 40}, 7);
    EXPECT_EQ((std::array{trips.lost, trips.min_us, trips.p50_us, trips.p99_us, trips.jitter_us}),
              (std::array{2U, 10U, 30U, 90U, 37U}));
}

TEST(AddressTest, LocalOnesAreDialledOnlyIfAllowed) {
    for (const auto* local :
         {"127.9.9.9", "::1", "::ffff:127.0.0.1", "169.254.169.254", "::ffff:a9fe:a9fe", "fe80::1",
          "fd00:ec2::254", "fd00:ec2::254%1", "100.100.100.200"}) {
        EXPECT_FALSE(may_dial(boost::asio::ip::make_address(local), false)) << local;
        EXPECT_TRUE(may_dial(boost::asio::ip::make_address(local), true)) << local;
    }
    for (const auto* none : {"0.0.0.0", "::", "224.0.0.1", "255.255.255.255"}) {
        EXPECT_FALSE(may_dial(parse_address(none).value(), true)) << none;
    }
    EXPECT_TRUE(may_dial(parse_address("10.0.0.1").value(), false));
}

}  // namespace

}  // namespace scout::probe::station_test
