// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cmath>
#include <string_view>

/// Wording that the agent, the aggregator and scoutctl share for pressure forecasts.
namespace scout::migration {

/// Rounds down to whole percent, so that a value below a threshold never prints as the threshold.
[[nodiscard]] inline double confidence_percent(double confidence) noexcept {
    constexpr double percent = 100;
    const double nearest = std::round(confidence * percent);
    return nearest / percent > confidence ? nearest - 1 : nearest;
}

inline constexpr std::string_view filesystem_order_caveat =
    "the eviction order for a filesystem is an estimate: it counts emptyDir volumes, but not the "
    "containers' writable layers and logs";

inline constexpr std::string_view thread_order_caveat =
    "the eviction order for process IDs is an estimate: the agent counts threads, and the kubelet "
    "counts processes";

}  // namespace scout::migration
