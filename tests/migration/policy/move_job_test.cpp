// SPDX-License-Identifier: Apache-2.0
#include "migration/policy/move_job.h"

#include <limits>

#include <gtest/gtest.h>

namespace scout::migration::move_job_test {
namespace {

using Kind = MoveOutlook::Kind;
using std::chrono::seconds;

constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
constexpr std::uint64_t gib = std::uint64_t{1} << 30U;

MoveJob job(std::uint64_t remaining, std::uint64_t copied, std::uint64_t written) {
    return {.vmi_uid = "vmi",
            .move_uid = "move",
            .total = 8 * gib,
            .remaining = remaining,
            .copy_rate = copied,
            .dirty_rate = written};
}

MoveOutlook after(Kind kind, int left) {
    return {.kind = kind, .left = seconds{left}};
}

TEST(MoveJobTest, WhatIsLeftShrinksByTheDifferenceOfTheRates) {
    EXPECT_EQ(outlook_of(job(4 * gib, 612 * mib, 100 * mib)), after(Kind::ends, 8));
    EXPECT_EQ(outlook_of(job(4 * gib + 1, 612 * mib, 100 * mib)), after(Kind::ends, 9));
}

TEST(MoveJobTest, OneThatIsWrittenAsFastAsItIsCopiedDoesNotEnd) {
    EXPECT_EQ(outlook_of(job(4 * gib, 100 * mib, 100 * mib)).kind, Kind::never);
    EXPECT_EQ(outlook_of(job(4 * gib, 100 * mib, 500 * mib)).kind, Kind::never);
    EXPECT_EQ(outlook_of(job(4 * gib, 100 * mib, 100 * mib - 1)).kind, Kind::ends);
}

TEST(MoveJobTest, TheLastRestNeedsNoPassOfItsOwn) {
    EXPECT_EQ(outlook_of(job(33 * mib, 100 * mib, 500 * mib)), after(Kind::ends, 1));
    EXPECT_EQ(outlook_of(job(34 * mib, 100 * mib, 500 * mib)).kind, Kind::never);
    EXPECT_EQ(outlook_of(job(0, 100 * mib, 500 * mib)), after(Kind::ends, 1));
}

TEST(MoveJobTest, InTheFirstPassNobodyKnowsWhatIsWritten) {
    EXPECT_EQ(outlook_of(job(4 * gib, 512 * mib, 0)), after(Kind::ends_if_quiet, 8));
    auto silent = job(4 * gib, 512 * mib, 0);
    silent.dirty_rate.reset();
    EXPECT_EQ(outlook_of(silent), after(Kind::ends_if_quiet, 8));
}

TEST(MoveJobTest, WhileTheGuestIsStoppedNothingIsWrittenHere) {
    auto switched = job(4 * gib, 512 * mib, 900 * mib);
    switched.source_stopped = true;
    EXPECT_EQ(outlook_of(switched), after(Kind::ends, 8));
}

TEST(MoveJobTest, WithoutACopyingRateNothingIsForetold) {
    EXPECT_EQ(outlook_of({}), MoveOutlook{});
    EXPECT_EQ(outlook_of(job(4 * gib, 0, 0)), MoveOutlook{});
    auto silent = job(0, 5, 0);
    silent.remaining.reset();
    EXPECT_EQ(outlook_of(silent), MoveOutlook{});
}

TEST(MoveJobTest, OddNumbersStayInRange) {
    constexpr auto most = std::numeric_limits<std::uint64_t>::max();
    EXPECT_EQ(outlook_of(job(most, 1, 0)), after(Kind::ends_if_quiet, 999'999));
    EXPECT_EQ(outlook_of(job(most, most, most)).kind, Kind::never);
    EXPECT_EQ(outlook_of(job(most, most, most - 1)), after(Kind::ends, 999'999));
}

}  // namespace
}  // namespace scout::migration::move_job_test
