// SPDX-License-Identifier: Apache-2.0
#include "cli/output/style.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <utility>

#include "cli/output/text.h"
#include "migration/core/feature_set.h"

namespace scout::cli {
namespace {

/// SGR parameters; empty: none.
std::string_view sgr(Tone tone) {
    switch (tone) {
        case Tone::plain:
            return {};
        case Tone::good:
            return "32";
        case Tone::bad:
            return "31";
        case Tone::doubtful:
            return "33";
        case Tone::strong:
            return "1";
        case Tone::faint:
            return "2";
    }
    return {};
}

constexpr std::size_t column_gap = 2;
/// Text in a narrower column is hard to read.
constexpr std::size_t narrowest_wrapped = 24;

struct Layout {
    std::vector<std::size_t> widths;
    bool last_below = false;  ///< the last column is prose, and stands under each row
};

std::size_t longest_word_width(std::string_view text) {
    std::size_t longest = 0;
    for (const auto& word : wrapped(text, 1)) {
        longest = std::max(longest, width(word));
    }
    return longest;
}

/// Narrows the widest columns, down to their minimum, until the table fits. False if it cannot.
bool shrink(std::span<std::size_t> widths, std::span<const std::size_t> minimums,
            std::size_t limit) {
    auto total = std::accumulate(widths.begin(), widths.end(), column_gap * (widths.size() - 1));
    for (; total > limit; --total) {
        std::size_t* widest = nullptr;
        for (std::size_t column = 0; column < widths.size(); ++column) {
            if (widths[column] > minimums[column] &&
                (widest == nullptr || widths[column] > *widest)) {
                widest = &widths[column];
            }
        }
        if (widest == nullptr) {
            return false;
        }
        --*widest;
    }
    return true;
}

Layout layout_of(std::span<const std::vector<Cell>> rows, std::size_t count, std::size_t limit) {
    Layout layout{.widths = std::vector<std::size_t>(count, 0)};
    std::vector<std::size_t> minimums(count, narrowest_wrapped);
    for (const auto& row : rows) {
        for (std::size_t column = 0; column < row.size(); ++column) {
            const auto cell_width = width(row[column].text);
            layout.widths[column] = std::max(layout.widths[column], cell_width);
            if (limit > 0 && cell_width > minimums[column]) {
                minimums[column] = std::max(minimums[column], longest_word_width(row[column].text));
            }
        }
    }
    const auto full = layout.widths;
    const bool ends_in_prose = full.back() > minimums.back();
    if (limit > 0 && !shrink(layout.widths, minimums, limit) && count > 1 && ends_in_prose) {
        layout = {.widths = full, .last_below = true};
        shrink(std::span(layout.widths).first(count - 1), minimums, limit);
    }
    return layout;
}

std::string lines_of(const std::vector<Cell>& row, const Layout& layout, const TableStyle& style) {
    const bool below = layout.last_below && row.size() == layout.widths.size();
    const auto count = row.size() - (below ? 1 : 0);
    std::vector<std::vector<std::string>> cells;
    std::size_t height = 1;
    for (std::size_t column = 0; column < count; ++column) {
        cells.push_back(wrapped(row[column].text, layout.widths[column]));
        height = std::max(height, cells.back().size());
    }
    std::string out;
    for (std::size_t line = 0; line < height; ++line) {
        std::size_t padding = 0;
        for (std::size_t column = 0; column < count; ++column) {
            std::size_t used = 0;
            if (line < cells[column].size()) {
                out.append(std::exchange(padding, 0), ' ');
                out += paint(cells[column][line], row[column].tone, style.colour);
                used = width(cells[column][line]);
            }
            padding += layout.widths[column] - used + column_gap;
        }
        out += '\n';
    }
    if (below && row.back().text != "-") {
        const std::string indent(2 * column_gap, ' ');
        for (const auto& line :
             wrapped(row.back().text, std::max(style.columns, narrowest_wrapped) - indent.size())) {
            out += indent + paint(line, row.back().tone, style.colour) + '\n';
        }
    }
    return out;
}

}  // namespace

std::vector<std::string> wrapped(std::string_view text, std::size_t columns) {
    if (width(text) <= columns) {
        return {std::string(text)};
    }
    std::vector<std::string> lines;
    while (!text.empty()) {
        const auto word = text.substr(0, text.find(' '));
        text.remove_prefix(std::min(text.size(), word.size() + 1));
        if (lines.empty() || width(lines.back()) + 1 + width(word) > columns) {
            lines.emplace_back(word);
        } else {
            lines.back().append(" ").append(word);
        }
    }
    return lines;
}

std::string paint(std::string_view text, Tone tone, bool colour) {
    const auto code = sgr(tone);
    if (!colour || code.empty() || text.empty()) {
        return std::string(text);
    }
    return "\x1b[" + std::string(code) + "m" + std::string(text) + "\x1b[0m";
}

Table::Table(std::vector<std::string> headers) {
    std::vector<Cell> row;
    row.reserve(headers.size());
    for (auto& header : headers) {
        row.push_back({.text = std::move(header), .tone = Tone::strong});
    }
    rows_.push_back(std::move(row));
}

void Table::add(std::vector<Cell> row) {
    for (auto& cell : row) {
        cell.text = cell.text.empty() ? "-" : shown(cell.text);
    }
    rows_.push_back(std::move(row));
}

std::string Table::text(const TableStyle& style) const {
    std::string out;
    each_row(style, [&out](const std::string& lines) { out += lines; });
    return out;
}

void Table::write(const TableStyle& style, TextSink& sink) const {
    each_row(style, [&sink](const std::string& lines) { sink.add(lines); });
}

void Table::each_row(const TableStyle& style,
                     const std::function<void(const std::string&)>& take) const {
    const auto rows = std::span(rows_).subspan(style.headers ? 0 : 1);
    const auto layout = layout_of(rows, rows_.front().size(), style.columns);
    for (const auto& row : rows) {
        take(lines_of(row, layout, style));
    }
}

std::string short_list(const std::vector<std::string>& names, std::size_t most) {
    if (names.size() <= most) {
        return migration::join(names);
    }
    const std::vector<std::string> first(names.begin(),
                                         names.begin() + static_cast<std::ptrdiff_t>(most));
    return migration::join(first) + ", … (+" + std::to_string(names.size() - most) + ")";
}

}  // namespace scout::cli
