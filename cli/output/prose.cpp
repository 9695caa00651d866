// SPDX-License-Identifier: Apache-2.0
#include "cli/output/prose.h"

#include <algorithm>

#include <fmt/format.h>

#include "cli/output/text.h"
#include "migration/core/feature_set.h"

namespace scout::cli {

std::string prose(std::string_view text, const TableStyle& style, std::size_t indent, Tone tone) {
    constexpr std::size_t narrowest = 24;
    const std::size_t hanging = indent == 0 ? 0 : indent + 2;
    const auto columns = style.columns == 0
                             ? std::string::npos
                             : std::max(style.columns, hanging + narrowest) - hanging;
    std::string out;
    for (const auto& line : wrapped(shown(text), columns)) {
        out.append(out.empty() ? indent : hanging, ' ');
        out += paint(line, tone, style.colour) + "\n";
    }
    return out;
}

std::string legend_lines(const std::vector<std::string>& lines, const TableStyle& style) {
    std::string out = "\n";
    for (const auto& line : lines) {
        out += prose(line, style, 0, Tone::faint);
    }
    return out;
}

std::string count_of(std::size_t count, std::string_view noun) {
    const std::string_view plural = noun.ends_with('s') ? "es" : "s";
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : plural);
}

std::string some_names(const std::vector<std::string>& names, const TableStyle& style,
                       std::size_t most) {
    return style.wide ? migration::join(names) : short_list(names, most);
}

}  // namespace scout::cli
