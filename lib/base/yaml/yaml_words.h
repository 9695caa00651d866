// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

// The words of YAML 1.1, as in go-yaml v2 (resolve.go), which kubectl uses.

namespace scout {

[[nodiscard]] inline bool is_yaml_null(std::string_view text) {
    return text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
}

/// Nothing if the text is not a boolean.
[[nodiscard]] inline std::optional<bool> yaml_boolean(std::string_view text) {
    static constexpr std::array<std::string_view, 11> yes{
        "y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"};
    static constexpr std::array<std::string_view, 11> no{
        "n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"};
    if (std::ranges::find(yes, text) != yes.end()) {
        return true;
    }
    return std::ranges::find(no, text) != no.end() ? std::optional{false} : std::nullopt;
}

}  // namespace scout
