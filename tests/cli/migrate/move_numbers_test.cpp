// SPDX-License-Identifier: Apache-2.0
// How far a migration is, from the aggregator's answer to the line that people read.
#include "cli/migrate/move_numbers.h"

#include <chrono>
#include <cstdint>
#include <string>

#include <boost/json/object.hpp>
#include <gmock/gmock.h>

#include "cli/migrate/move_output.h"
#include "cluster/migrate/running_move.h"

namespace scout::cli::move_numbers_test {
namespace {

using cluster::read_running_move;
using cluster::RunningMove;
using testing::AllOf;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using namespace std::chrono_literals;

constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
constexpr SteadyTime now{1h};

migration::MoveJob job() {
    return {.vmi_uid = "v",
            .move_uid = "m",
            .total = 8192 * mib,
            .remaining = 1536 * mib,
            .copy_rate = 512 * mib,
            .dirty_rate = 128 * mib};
}

RunningMove told(migration::MoveJob job, std::chrono::milliseconds age = 0ms) {
    return {.vmi = "shop/web", .job = std::move(job), .age = age, .why = {}};
}

TEST(MoveNumbersTest, AnAnswerIsReadAsTheAggregatorWritesIt) {
    const auto read = read_running_move(
        R"({"vmi":"shop/web","job":{"vmiUid":"v","migrationUid":"m","sourceStopped":true,
        "totalBytes":"18446744073709551615","remainingBytes":"7","copiedBytesPerSecond":"x"},
        "ageMs":"2500","why":"","newer":[1]})");

    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read->vmi, "shop/web");
    EXPECT_EQ(read->age, 2500ms);
    const migration::MoveJob expected{.vmi_uid = "v",
                                      .move_uid = "m",
                                      .source_stopped = true,
                                      .total = UINT64_MAX,
                                      .remaining = 7};
    EXPECT_EQ(read->job, expected);
}

TEST(MoveNumbersTest, WithoutAJobThereIsAReason) {
    const auto read = read_running_move(R"({"vmi":"shop/web","ageMs":"0","why":"no agent"})");

    ASSERT_TRUE(read) << read.error().message;
    EXPECT_FALSE(read->job);
    EXPECT_EQ(read->why, "no agent");
    EXPECT_FALSE(read_running_move("7"));
    EXPECT_FALSE(read_running_move(R"({"job":7})"));
    EXPECT_FALSE(read_running_move(std::string(std::size_t{1} << 20U, ' ')));
    EXPECT_EQ(cluster::running_move_path("shop", "a/b"),
              "/apis/query.virt-scout.io/v1alpha1/namespaces/shop/virtualmachineinstances/a%2Fb/"
              "migration");
}

TEST(MoveNumbersTest, OnlyThisMigrationCountsAndNotForLong) {
    HeardNumbers heard("m");
    heard.heard(told(job(), 5s), now);
    EXPECT_EQ(heard.job(now), job());
    EXPECT_EQ(heard.job(now + 9s), job());
    EXPECT_FALSE(heard.job(now + 10s)) << "as of when its agent told it";

    HeardNumbers other("n");
    other.heard(told(job()), now);
    EXPECT_FALSE(other.job(now));
}

TEST(MoveNumbersTest, WhyNothingIsToldIsSaidOnceAndNotTooEarly) {
    HeardNumbers heard("m");
    const RunningMove nothing{
        .vmi = "shop/web", .job = {}, .age = 0ms, .why = "no agent reports from its node"};
    for (int i = 0; i < 5; ++i) {
        heard.heard(nothing, now);
        EXPECT_THAT(heard.take_trouble(now), IsEmpty()) << "its agent may not have seen it yet";
    }
    heard.heard(nothing, now);
    EXPECT_EQ(heard.take_trouble(now), "no agent reports from its node");
    heard.heard(nothing, now);
    EXPECT_THAT(heard.take_trouble(now), IsEmpty());
    EXPECT_FALSE(heard.is_hopeless()) << "an agent may come";
}

TEST(MoveNumbersTest, AServerThatDoesNotKnowTheQuestionIsNotAskedAgain) {
    HeardNumbers refused("m");
    refused.failed("404", false);
    EXPECT_EQ(refused.take_trouble(now), "404");
    EXPECT_TRUE(refused.is_hopeless());

    HeardNumbers busy("m");
    busy.failed("503", true);
    EXPECT_THAT(busy.take_trouble(now), IsEmpty()) << "it may pass";
    EXPECT_FALSE(busy.is_hopeless());
    busy.heard(told(job()), now);
    EXPECT_TRUE(busy.job(now));
}

TEST(MoveNumbersTest, WhyNothingIsToldAnyMoreIsSaidOnceItIsTooOld) {
    HeardNumbers heard("m");
    heard.heard(told(job()), now);
    for (int i = 0; i < 6; ++i) {
        heard.failed("503", true);
    }
    EXPECT_THAT(heard.take_trouble(now + 14s), IsEmpty()) << "it is shown still";
    EXPECT_EQ(heard.take_trouble(now + 15s), "503");
}

TEST(MoveNumbersTest, TheLineSaysWhatTheRatesMean) {
    EXPECT_EQ(job_text(job()),
              "1.5 GiB of 8.0 GiB left, copied 512.0 MiB/s, dirty rate 128.0 MiB/s: about 4 s left "
              "at this rate");
    auto busy = job();
    busy.dirty_rate = busy.copy_rate;
    EXPECT_THAT(job_text(busy),
                HasSubstr("does not converge at this rate: the guest writes faster"));
    auto first = job();
    first.dirty_rate = 0;
    EXPECT_THAT(job_text(first), HasSubstr("about 3 s left at this rate, if the guest writes"));
    auto switched = job();
    switched.source_stopped = true;
    EXPECT_THAT(job_text(switched), AllOf(HasSubstr("about 3 s"), Not(HasSubstr("dirty"))));
    EXPECT_EQ(job_text({}), "an unknown amount left: the copy rate is not reported");
    auto disks = job();
    disks.copy_rate = 0;
    EXPECT_THAT(job_text(disks), testing::EndsWith("no memory is being copied at the moment"));
}

TEST(MoveNumbersTest, ProgressIsOneLineWithOrWithoutThem) {
    MoveNews news{.progress = {.phase = "Running", .target = "n2", .mode = "PreCopy"},
                  .since = 12s,
                  .job = {},
                  .trouble = {}};
    EXPECT_EQ(progress_text(news), "12 s  Running, PreCopy, to n2\n");
    news.job = job();
    EXPECT_THAT(progress_text(news), HasSubstr("to n2; 1.5 GiB of 8.0 GiB left, copied"));
    news.job.reset();
    news.trouble = "no agent\x1b";
    EXPECT_THAT(progress_text(news),
                AllOf(HasSubstr("  progress is not available: no agent"), Not(HasSubstr("\x1b"))));
}

TEST(MoveNumbersTest, JsonOfAMigrationThatGoesOnTellsThem) {
    MadeMove move{.forecast = {}, .name = "shop/move", .end = FollowedMove{}};
    EXPECT_TRUE(to_json(move).at("end").at("job").is_null());
    move.end->job = job();
    const auto told = to_json(move).at("end").at("job");
    EXPECT_EQ(told.at("remainingBytes"), 1536 * mib);
    EXPECT_EQ(told.at("secondsLeft"), 4);
    EXPECT_EQ(told.at("converges"), true);
    move.end->job->dirty_rate = 600 * mib;
    EXPECT_EQ(to_json(move).at("end").at("job").at("converges"), false);
    EXPECT_TRUE(to_json(move).at("end").at("job").at("secondsLeft").is_null());
}

}  // namespace
}  // namespace scout::cli::move_numbers_test
