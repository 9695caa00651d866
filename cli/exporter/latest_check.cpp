// SPDX-License-Identifier: Apache-2.0
#include "cli/exporter/latest_check.h"

#include <chrono>
#include <utility>

#include "base/clock.h"
#include "base/result.h"
#include "cli/check/check_metrics.h"

namespace scout::cli {

void LatestCheck::record(Result<CheckResult> result, SteadyTime::duration took) {
    took_ = took;
    result_.reset();
    if (result) {
        checked_at_ = result->time;
        succeeded_at_ = clock_->steady();
        result_ = std::move(*result);
    }
}

MetricFamilies LatestCheck::Collect() const {
    using Seconds = std::chrono::duration<double>;
    const auto age = clock_->steady() - succeeded_at_;
    const auto* current = result_ && age < max_age ? &*result_ : nullptr;
    auto families = result_metrics(current != nullptr && current->is_complete, checked_at_);
    if (current != nullptr) {
        families.insert(families.end(), current->findings.begin(), current->findings.end());
    }
    families.push_back(single_gauge("virt_scout_exporter_result_age_seconds",
                                    "Time since the last result, or else since the start.",
                                    Seconds{age}.count()));
    families.push_back(single_gauge("virt_scout_exporter_check_duration_seconds",
                                    "Time that the last check took.", Seconds{took_}.count()));
    return families;
}

}  // namespace scout::cli
