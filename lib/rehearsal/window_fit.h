// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace scout::rehearsal {

struct WindowFit {
    std::size_t steps = 0;  ///< the leading ones that end within the first window
    /// For all steps. None: a step is longer than a window, or has no duration.
    std::optional<std::size_t> windows = std::nullopt;
};

/// Fills windows with the steps in their order. A step is never split. All times are in seconds.
[[nodiscard]] inline WindowFit fit_window(std::span<const std::optional<std::int64_t>> steps,
                                          std::int64_t window) {
    WindowFit out;
    std::size_t windows = 1;
    std::int64_t used = 0;
    for (const auto& step : steps) {
        if (!step || *step > window) {
            return out;
        }
        if (used + *step > window) {
            ++windows;
            used = 0;
        }
        used += *step;
        out.steps += windows == 1 ? 1U : 0U;
    }
    out.windows = windows;
    return out;
}

}  // namespace scout::rehearsal
