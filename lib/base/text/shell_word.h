// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

namespace scout {

/// Formats an object's name as one argument of a command that a user may copy into a shell.
///
/// A name that quotes cannot make safe becomes a placeholder: one that reads as an option, that
/// shells unquote differently, or that the output would escape or shorten.
[[nodiscard]] inline std::string shell_word(std::string_view name) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/";
    constexpr std::size_t max_quoted = 253;
    constexpr const char* placeholder = "INVALID_NAME";
    if (name.empty() || name.starts_with('-')) {
        return placeholder;
    }
    if (name.find_first_not_of(plain) == std::string_view::npos) {
        return std::string{name};
    }
    const auto quotable = [](char c) { return c >= ' ' && c <= '~' && c != '\'' && c != '\\'; };
    return name.size() <= max_quoted && std::ranges::all_of(name, quotable)
               ? "'" + std::string{name} + "'"
               : placeholder;
}

}  // namespace scout
