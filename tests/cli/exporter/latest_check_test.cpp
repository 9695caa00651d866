// SPDX-License-Identifier: Apache-2.0
#include "cli/exporter/latest_check.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

#include <gtest/gtest.h>
#include <prometheus/metric_family.h>

#include "base/clock.h"
#include "base/result.h"
#include "cli/check/check_metrics.h"
#include "tests/support/fake_clock.h"

namespace scout::cli::latest_check_test {
namespace {

using std::chrono::seconds;

class LatestCheckTest : public testing::Test {
protected:
    [[nodiscard]] std::optional<double> value(std::string_view name) const {
        const auto families = latest.Collect();
        const auto found = std::ranges::find(families, name, &prometheus::MetricFamily::name);
        return found == families.end() ? std::nullopt
                                       : std::optional{found->metric.front().gauge.value};
    }

    void succeed() {
        latest.record(CheckResult{.findings = {single_gauge("virt_scout_check_subjects", "", 0)},
                                  .is_complete = true,
                                  .time = WallTime{seconds{1000}}},
                      seconds{2});
    }

    void expect_no_result() const {
        EXPECT_EQ(value("virt_scout_check_subjects"), std::nullopt);
        EXPECT_EQ(value("virt_scout_check_complete"), 0);
    }

    scout::test::FakeClock clock;
    LatestCheck latest{clock};
};

TEST_F(LatestCheckTest, HasNoFindingsBeforeTheFirstCheck) {
    expect_no_result();
    EXPECT_EQ(value("virt_scout_check_timestamp_seconds"), 0);
}

TEST_F(LatestCheckTest, DropsTheFindingsWhenTheyAreTooOld) {
    succeed();
    clock.advance(seconds{899});
    EXPECT_EQ(value("virt_scout_check_subjects"), 0);
    EXPECT_EQ(value("virt_scout_check_complete"), 1);
    EXPECT_EQ(value("virt_scout_exporter_check_duration_seconds"), 2);

    clock.advance(seconds{1});

    expect_no_result();
    EXPECT_EQ(value("virt_scout_exporter_result_age_seconds"), 900);
}

TEST_F(LatestCheckTest, DropsTheFindingsFromAFailureUntilTheNextResult) {
    succeed();
    clock.advance(seconds{60});

    latest.record(fail(Errc::unavailable, "no connection"), seconds{10});

    expect_no_result();
    EXPECT_EQ(value("virt_scout_check_timestamp_seconds"), 1000);
    EXPECT_EQ(value("virt_scout_exporter_result_age_seconds"), 60);
    succeed();
    EXPECT_EQ(value("virt_scout_check_complete"), 1);
    EXPECT_EQ(value("virt_scout_exporter_result_age_seconds"), 0);
}

}  // namespace
}  // namespace scout::cli::latest_check_test
