// SPDX-License-Identifier: Apache-2.0
#include "migration/pressure/requested_growth.h"

#include <algorithm>
#include <utility>

#include "base/text/number.h"

namespace scout::migration {

void RequestedGrowth::add_pods(SteadyTime now, const PodMemories& pods) {
    constexpr auto window = PressureTrend::block_time * int{PressureTrend::needed_blocks};
    if (now - next_baseline_.at >= window) {
        baseline_ = std::exchange(next_baseline_, {.at = now, .pods = pods});
    }
    const auto elapsed = std::max<std::chrono::duration<double>>(now - baseline_.at, window);
    used_ = 0;
    expected_ = 0;
    for (const auto& [uid, pod] : pods) {
        const auto used = std::min(pod.usage, pod.request);
        const auto earlier = baseline_.pods.find(uid);
        const auto grown =
            used - (earlier == baseline_.pods.end() ? 0 : std::min(used, earlier->second.usage));
        const double more = std::min(static_cast<double>(grown) * (horizon_ / elapsed),
                                     static_cast<double>(pod.request - used));
        used_ = saturated_sum(used_, used);
        expected_ = saturated_sum(expected_, static_cast<std::uint64_t>(more));
    }
}

void RequestedGrowth::add_signal(SteadyTime now, PressureSignal signal, std::uint64_t available) {
    trends_[signal].add(now, saturated_sum(available, used_));
}

std::optional<TrendForecast> RequestedGrowth::correct(TrendForecast forecast, PressureSignal signal,
                                                      std::uint64_t threshold) const {
    const auto trend = trends_.find(signal);
    if (trend == trends_.end() || used_ == 0) {
        return forecast;
    }
    const auto rest =
        trend->second.until(saturated_sum(threshold, saturated_sum(used_, expected_)));
    if (!rest) {
        return std::nullopt;
    }
    forecast.in = std::max(forecast.in, rest->in);
    forecast.confidence = std::min(forecast.confidence, rest->confidence);
    if (forecast.pace) {
        // The leader frees as much as this rate uses up to the horizon.
        const double others = trend->second.until(used_).value_or(TrendForecast{}).pace.value_or(0);
        const double requested =
            static_cast<double>(expected_) / std::chrono::duration<double>{horizon_}.count();
        forecast.pace = std::min(*forecast.pace, others + requested);
    }
    return forecast;
}

}  // namespace scout::migration
