// SPDX-License-Identifier: Apache-2.0
#include "drain/timing.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace scout::drain {
namespace {

/// An annotation can hold any number.
double bounded_seconds(std::int64_t seconds) {
    constexpr std::chrono::seconds max_time = std::chrono::days{30};
    return static_cast<double>(std::clamp<std::int64_t>(seconds, 0, max_time.count()));
}

std::chrono::seconds whole_seconds(double seconds) {
    return std::chrono::seconds{std::llround(seconds)};
}

/// The forecast times the measured ratio, plus the most by which a drain has exceeded that.
std::chrono::seconds corrected_drain(const Timings& timings, std::chrono::seconds forecast) {
    // Both sums begin with a minute, because a short drain says little about the ratio.
    constexpr double prior = 60;
    double forecasts = prior;
    double drains = prior;
    for (const auto& each : timings) {
        forecasts += bounded_seconds(each.forecast_seconds);
        drains += bounded_seconds(each.drain_seconds);
    }
    const double ratio = drains / forecasts;
    double excess = 0;
    for (const auto& each : timings) {
        excess = std::max(excess, bounded_seconds(each.drain_seconds) -
                                      (ratio * bounded_seconds(each.forecast_seconds)));
    }
    return whole_seconds((ratio * bounded_seconds(forecast.count())) + excess);
}

}  // namespace

void add_timing(Timings& timings, const Timing& latest) {
    constexpr std::size_t max_timings = 5;
    timings.push_back(latest);
    while (timings.size() > max_timings) {
        timings.erase(timings.begin());
    }
}

StepEstimate estimate_step(const Timings& timings, std::size_t nodes, std::chrono::seconds forecast,
                           std::optional<std::chrono::seconds> node_time) {
    constexpr int min_timings = 3;
    StepEstimate out{.drain = corrected_drain(timings, forecast)};
    int comparable = 0;
    for (const auto& each : timings) {
        out.node = std::max(out.node, whole_seconds(bounded_seconds(each.node_seconds)));
        comparable += std::cmp_greater_equal(each.nodes, nodes) ? 1 : 0;
    }
    if (comparable < min_timings) {
        out.drain = std::max(out.drain, forecast);
        out.node = std::max(out.node, node_time.value_or(out.node));
    }
    return out;
}

std::chrono::seconds mean_wait(const Timings& timings) {
    double sum = 0;
    int count = 0;
    for (const auto& each : timings) {
        if (const auto& wait = each.wait_seconds) {
            sum += bounded_seconds(*wait);
            ++count;
        }
    }
    return whole_seconds(sum / std::max(count, 1));
}

}  // namespace scout::drain
