// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace scout::cluster {

/// Browsers copy indentation as no-break spaces. In YAML they are ordinary characters.
inline constexpr std::string_view no_break_space = "\xC2\xA0";

/// Whether the text is valid YAML in which no key starts with its own indentation.
[[nodiscard]] bool parses_with_no_break_spaces(std::string_view text);

/// The text with ordinary spaces for the no-break spaces that start its lines. Nothing if the text
/// parses as it is, or if the change does not help: then those characters belong to strings.
[[nodiscard]] std::optional<std::string> with_plain_indentation(std::string_view text);

}  // namespace scout::cluster
