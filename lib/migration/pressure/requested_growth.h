// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "migration/pressure/eviction_thresholds.h"
#include "migration/pressure/pressure_trend.h"

namespace scout::migration {

/// In bytes.
struct PodMemory {
    std::uint64_t usage = 0;
    std::uint64_t request = 0;
};
/// By pod UID.
using PodMemories = std::map<std::string, PodMemory>;

/// Corrects memory forecasts for pods that grow within their requests.
///
/// A VM that starts or arrives looks like a leak, but it stops growing at its request. So the
/// rest of that request counts once, and only the node's other usage is extrapolated.
class RequestedGrowth {
public:
    /// `horizon`: how far ahead forecasts matter.
    explicit RequestedGrowth(std::chrono::milliseconds horizon) : horizon_(horizon) {}

    /// Records one poll: first the pods, then each memory signal.
    void add_pods(SteadyTime now, const PodMemories& pods);
    void add_signal(SteadyTime now, PressureSignal signal, std::uint64_t available);

    /// Delays or cancels `forecast`, which extrapolates all usage.
    [[nodiscard]] std::optional<TrendForecast> correct(TrendForecast forecast,
                                                       PressureSignal signal,
                                                       std::uint64_t threshold) const;

private:
    struct Sample {
        SteadyTime at;
        PodMemories pods;
    };

    std::chrono::milliseconds horizon_;
    Sample baseline_;  ///< growth is measured since this sample
    Sample next_baseline_;
    std::uint64_t used_ = 0;      ///< usage within requests
    std::uint64_t expected_ = 0;  ///< further growth within requests, up to the horizon
    /// What would be available without `used_`.
    std::map<PressureSignal, PressureTrend> trends_;
};

}  // namespace scout::migration
