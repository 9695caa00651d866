// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

namespace scout::migration {

/// Causes of a launcher's stop that can also remove what its migration needs.
enum class StopCause : std::uint8_t { disk, taint, memory, shutdown };
using StopCauses = std::set<StopCause>;

struct StopCauseNames {
    std::string_view code;  ///< in JSON
    std::string_view text;  ///< in a sentence
};
inline constexpr auto stop_cause_names =
    std::to_array<StopCauseNames>({{"disk", "disk pressure"},
                                   {"taint", "NoExecute taints"},
                                   {"memory", "memory pressure"},
                                   {"shutdown", "node shutdown"}});

[[nodiscard]] constexpr StopCauseNames names_of(StopCause cause) noexcept {
    return stop_cause_names[static_cast<std::size_t>(cause)];
}

[[nodiscard]] constexpr std::optional<StopCause> stop_cause_named(std::string_view code) noexcept {
    for (std::size_t i = 0; i < stop_cause_names.size(); ++i) {
        if (stop_cause_names[i].code == code) {
            return static_cast<StopCause>(i);
        }
    }
    return std::nullopt;
}

}  // namespace scout::migration
