// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <prometheus/collectable.h>

#include "base/clock.h"
#include "base/result.h"
#include "cli/check/check_metrics.h"

namespace scout::cli {

struct CheckResult {
    MetricFamilies findings;
    bool is_complete = false;
    WallTime time;            ///< of the objects
    std::string notice = {};  ///< why the check is not complete
};

/// What the exporter serves. It has no findings while the last check has failed or is too old,
/// because old zeros would look like a healthy cluster. For one thread.
class LatestCheck final : public prometheus::Collectable {
public:
    /// The alert VirtScoutCheckStale has the same limit.
    static constexpr std::chrono::minutes max_age{15};

    /// The clock must outlive this object.
    explicit LatestCheck(const Clock& clock) : clock_(&clock), succeeded_at_(clock.steady()) {}

    void record(Result<CheckResult> result, SteadyTime::duration took);

    [[nodiscard]] MetricFamilies Collect() const override;

private:
    const Clock* clock_;
    std::optional<CheckResult> result_;  ///< empty after a failure
    WallTime checked_at_;
    SteadyTime succeeded_at_;
    SteadyTime::duration took_{};
};

}  // namespace scout::cli
