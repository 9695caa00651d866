// SPDX-License-Identifier: Apache-2.0
#include "migration/pressure/image_cleanup.h"

#include <cstdint>

#include <gtest/gtest.h>

namespace scout::migration::image_cleanup_test {
namespace {

using namespace std::chrono_literals;

constexpr SteadyTime start{1h};

PressureReport disk_with(std::uint64_t available) {
    PressureReport report;
    for (const auto signal :
         {PressureSignal::nodefs_available, PressureSignal::imagefs_available}) {
        report.lines.push_back(
            {.signal = signal, .room = SignalRoom{.available = available, .capacity = 100}});
    }
    return report;
}

TEST(ImageCleanupTest, ImagesAreGoneAfterOneCollectionPeriodAboveItsThreshold) {
    ImageCleanup cleanup;
    cleanup.observe(disk_with(16), start - 20min);
    cleanup.observe(disk_with(14), start);
    cleanup.observe(disk_with(10), start + 4min);
    EXPECT_TRUE(cleanup.may_free_space(start + 5min));
    EXPECT_FALSE(cleanup.may_free_space(start + 6min));
    cleanup.observe(disk_with(20), start + 6min);
    EXPECT_TRUE(cleanup.may_free_space(start + 20min)) << "the collection stopped at its goal";
}

TEST(ImageCleanupTest, TheKubeletReclaimsOnlyAfterASoftGracePeriod) {
    ImageCleanup cleanup;
    auto report = disk_with(30);
    auto& line = report.lines[0];
    line.soft_grace = 1min;
    line.passed_for = 10s;
    line.evicts_in = 50s;
    cleanup.observe(report, start);
    EXPECT_TRUE(cleanup.may_free_space(start));
    line.evicts_in = 0s;
    cleanup.observe(report, start);
    cleanup.observe(disk_with(50), start + 1min);
    EXPECT_FALSE(cleanup.may_free_space(start + 29min));
    EXPECT_TRUE(cleanup.may_free_space(start + 30min));
}

TEST(ImageCleanupTest, ImagesOnAnotherFilesystemFreeNothing) {
    ImageCleanup cleanup;
    auto report = disk_with(30);
    report.lines[1].room = SignalRoom{.available = 400, .capacity = 500};
    cleanup.observe(report, start);
    EXPECT_FALSE(cleanup.may_free_space(start));
}

}  // namespace
}  // namespace scout::migration::image_cleanup_test
