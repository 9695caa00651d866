// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "tests/agent/pressure/pressure_watch_fixture.h"

namespace scout::agent::launcher_memory_test {
namespace {

using namespace std::chrono_literals;
using pressure::QosClass;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Lt;
using testing::Not;

constexpr std::uint64_t mib = std::uint64_t{1} << 20U;

/// A node with 8 GiB free, and an idle VM that leaves 19 GiB of its request unused.
class ArrivingVmTest : public PressureWatchFixture {
protected:
    /// In MiB. From second 60, the VM grows by 40 a second and other usage by `leak`.
    struct Arrival {
        std::uint64_t request = 0;
        double size = 0;
        double leak = 0;
    };

    std::vector<double> warnings(Arrival vm, double seconds = 200) {
        make();
        write_pod("aa-1", QosClass::burstable, std::to_string(1024 * mib), "max");
        watch->take({{"aa-1", {.memory_request = 20'480 * mib}},
                     {"aa-2", {.memory_request = vm.request * mib}}});
        const auto available = [this, vm](double at) {
            const double since = std::max(0.0, at - 60);
            const double used = std::min(since * 40, vm.size);
            write_pod("aa-2", QosClass::burstable, fmt::format("{:.0f}", used * mib), "max");
            return (8192 - used - (since * vm.leak)) * mebibyte;
        };
        return follow(available, seconds);
    }
};

TEST_F(ArrivingVmTest, GrowthWithinTheRequestIsSilent) {
    EXPECT_THAT(warnings({.request = 4400, .size = 4096}, 500), IsEmpty());
}

TEST_F(ArrivingVmTest, AnOvercommittedGuestMayGrowToItsSize) {
    launchers = {{.pod_uid = "aa-2", .guest = "shop/db", .guest_memory = 4000 * mib}};
    EXPECT_THAT(warnings({.request = 1024, .size = 4096}), IsEmpty());
}

TEST_F(ArrivingVmTest, AHarmlessLeakBesideItIsSilent) {
    EXPECT_THAT(warnings({.request = 4400, .size = 4096, .leak = 2}), IsEmpty());
}

TEST_F(ArrivingVmTest, AFastLeakBesideItWarns) {
    EXPECT_THAT(warnings({.request = 4400, .size = 4096, .leak = 10}), ElementsAre(Lt(100)));
}

TEST_F(ArrivingVmTest, GrowthBeyondTheRequestWarns) {
    EXPECT_THAT(warnings({.request = 1024, .size = 8000}), ElementsAre(Lt(120)));
}

TEST_F(ArrivingVmTest, ARequestThatReachesTheThresholdWarnsOfThatAmountOnly) {
    EXPECT_THAT(warnings({.request = 9000, .size = 9000}, 135), ElementsAre(Lt(100)));
    const auto forecast = watch->pressure().outlooks().at(0).reached;
    // 6,000 MiB of the request are left, and the leader plans for 600 s.
    EXPECT_NEAR(forecast.value_or(migration::TrendForecast{}).pace.value_or(0) / mib, 10, 0.2);
}

class LauncherLimitTest : public PressureWatchFixture {
protected:
    /// In MiB. A limit of 0 is none.
    struct Container {
        std::string name = "compute";
        std::uint64_t used = 0;
        std::uint64_t cache = 0;
        std::uint64_t limit = 0;
    };

    void write(const std::string& uid, const Container& container) const {
        const auto place =
            "cgroup" / pod_cgroup("", pressure::CgroupDriver::systemd, QosClass::burstable, uid) /
            container.name;
        tree.folder().write(place / "memory.current", std::to_string(container.used * mib));
        tree.folder().write(place / "memory.stat", fmt::format("inactive_file 0\nactive_file {}\n",
                                                               container.cache * mib));
        tree.folder().write(place / "memory.max",
                            container.limit == 0 ? "max" : std::to_string(container.limit * mib));
    }
};

TEST_F(LauncherLimitTest, EveryLauncherIsComparedWithoutTheKubeletsConfiguration) {
    make();
    std::filesystem::remove(config_file);
    add_launchers(8);
    for (const auto& launcher : launchers) {
        write(launcher.pod_uid, {.used = 900, .limit = 1000});
        write(launcher.pod_uid, {.name = "console", .used = 30, .limit = 57});
    }
    write("aa-1", {.used = 999, .limit = 1000});  // last in the eviction order
    write("aa-2", {.used = 999, .cache = 200, .limit = 1000});
    write("aa-3", {.used = 999});
    look();
    const auto report = watch->report(clock.steady());
    EXPECT_THAT(report.near_limit, ElementsAre("shop/aa-1"));
    EXPECT_TRUE(report.limits_checked);
    EXPECT_THAT(metrics(), HasSubstr("headroom_bytes{vm=\"shop/aa-1\"} 1048576\n"));
    EXPECT_THAT(metrics(), Not(HasSubstr("shop/aa-3")));

    launchers.erase(launchers.begin());
    look_after(30s);
    EXPECT_THAT(watch->report(clock.steady()).near_limit, IsEmpty());
    EXPECT_THAT(metrics(), Not(HasSubstr("shop/aa-1")));
}

TEST_F(LauncherLimitTest, OneMeasuredLauncherDoesNotClearAnother) {
    make();
    add_launchers(2);
    write("aa-1", {.used = 900, .limit = 1000});
    look();
    EXPECT_FALSE(watch->report(clock.steady()).limits_checked);

    const auto ended = pod_cgroup("", pressure::CgroupDriver::systemd, QosClass::burstable, "aa-2");
    tree.folder().write("cgroup" / ended / "pids.current", "0");
    look_after(30s);
    EXPECT_TRUE(watch->report(clock.steady()).limits_checked);
}

TEST_F(LauncherLimitTest, ALauncherWithoutReadableContainersIsNotChecked) {
    make();
    add_launchers(1);
    look();
    EXPECT_FALSE(watch->report(clock.steady()).limits_checked);
}

}  // namespace
}  // namespace scout::agent::launcher_memory_test
