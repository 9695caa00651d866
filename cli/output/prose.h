// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cli/output/style.h"

namespace scout::cli {

/// Escapes the text and wraps it to the terminal. Every line starts with `indent` spaces, and
/// continuation lines of indented text with two more.
[[nodiscard]] std::string prose(std::string_view text, const TableStyle& style,
                                std::size_t indent = 0, Tone tone = Tone::plain);

/// The explanation of a table's headings, after an empty line.
[[nodiscard]] std::string legend_lines(const std::vector<std::string>& lines,
                                       const TableStyle& style);

/// "1 node", "2 nodes", "2 classes".
[[nodiscard]] std::string count_of(std::size_t count, std::string_view noun);

/// The first `most` names, or all of them with -o wide.
[[nodiscard]] std::string some_names(const std::vector<std::string>& names, const TableStyle& style,
                                     std::size_t most = 6);

}  // namespace scout::cli
