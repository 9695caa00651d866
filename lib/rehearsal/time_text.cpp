// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/time_text.h"

#include <cstdint>
#include <string>

#include <fmt/format.h>

namespace scout::rehearsal {

std::string exact_time_text(std::int64_t seconds) {
    const auto minutes = seconds / 60;
    if (seconds < 120) {
        return fmt::format("{} s", seconds);
    }
    const auto rest = seconds % 60 == 0 ? "" : fmt::format(" {} s", seconds % 60);
    if (minutes % 60 == 0) {
        return fmt::format("{} h{}", minutes / 60, rest);
    }
    return minutes < 120 ? fmt::format("{} min{}", minutes, rest)
                         : fmt::format("{} h {} min{}", minutes / 60, minutes % 60, rest);
}

std::string estimate_text(std::int64_t seconds) {
    const std::int64_t unit = seconds < 7200 ? 60 : 300;
    return exact_time_text(seconds < 120 ? seconds : (seconds + unit - 1) / unit * unit);
}

}  // namespace scout::rehearsal
