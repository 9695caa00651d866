// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/report_parts.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/output/json_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

constexpr std::size_t title_columns = 14;
constexpr std::size_t min_prose_columns = 30;

std::vector<std::string> prose_lines(std::string_view text, std::size_t indent,
                                     const TableStyle& style) {
    if (style.columns == 0) {
        return {shown(text)};
    }
    return wrapped(shown(text), std::max(style.columns, indent + min_prose_columns) - indent);
}

}  // namespace

std::string headline_text(std::string_view text, Tone tone, const TableStyle& style) {
    std::string out;
    for (const auto& line : prose_lines(text, 0, style)) {
        out += paint(line, tone, style.colour) + "\n";
    }
    return out;
}

std::string prose_field(std::string_view title, std::string_view text, const TableStyle& style) {
    if (text.empty()) {
        return {};
    }
    auto head = paint(fmt::format("{:<{}} ", fmt::format("{}:", title), title_columns - 1),
                      Tone::strong, style.colour);
    std::string out;
    for (const auto& line : prose_lines(text, title_columns, style)) {
        out += std::exchange(head, std::string(title_columns, ' ')) + line + "\n";
    }
    return out;
}

std::string command_field(std::string_view title, std::string_view command,
                          const TableStyle& style) {
    return prose_field(title, command, {.colour = style.colour});
}

boost::json::value json_rfc3339(const std::optional<WallTime>& time) {
    return json_text_or_null(time ? rfc3339(*time) : "");
}

}  // namespace scout::cli
