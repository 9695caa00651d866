// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "cli/cpu/matrix_rows.h"
#include "cli/output/prose.h"
#include "cli/output/render_table.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/output/write_levels.h"
#include "migration/levels/matrix_cell.h"

/// The table of `matrix`: node by node while a terminal can show it, else class by class.
namespace scout::cli {
namespace {

namespace matrix_cell = migration::matrix_cell;

constexpr std::size_t most_columns = 64;  ///< cells of a row that fit a terminal, with their spaces
constexpr std::size_t most_names = 3;
constexpr const char* cell_legend =
    "y: can migrate; n: cannot; ?: unknown; !: KubeVirt's labels allow it, but the target cannot "
    "run the VM.";

Tone tone_of_cell(char cell) {
    switch (cell) {
        case matrix_cell::can:
            return Tone::good;
        case matrix_cell::cannot:
        case matrix_cell::gap:
            return Tone::bad;
        case matrix_cell::unknown:
            return Tone::doubtful;
        default:
            return Tone::faint;
    }
}

/// Cells with a space between, each in its colour.
std::string cells_text(const std::string& cells, bool colour) {
    std::string out;
    for (const char cell : cells) {
        out += out.empty() ? "" : " ";
        out += paint({&cell, 1}, tone_of_cell(cell), colour);
    }
    return out;
}

std::string padded(std::string text, std::size_t columns) {
    text.append(columns - std::min(columns, width(text)), ' ');
    return text;
}

std::string level_and_destinations(const MatrixAnswer::Row& row) {
    return padded(std::to_string(row.destinations), 9) + padded(std::to_string(row.level), 7);
}

std::string node_grid(const MatrixAnswer& answer, const TableStyle& style) {
    const MatrixRows spread(answer);
    std::size_t widest = 4;
    for (const auto& row : answer.rows) {
        widest = std::max(widest, width(shown(row.node)));
    }
    auto out = paint(padded("#", 5) + padded("NAME", widest + 2) + "TARGETS  LEVEL  TO",
                     Tone::strong, style.colour) +
               "\n";
    if (!style.headers) {
        out.clear();
    }
    for (std::size_t row = 0; row < answer.rows.size(); ++row) {
        out += padded(std::to_string(row + 1), 5) +
               padded(shown(answer.rows[row].node), widest + 2) +
               level_and_destinations(answer.rows[row]) +
               cells_text(spread.cells(row), style.colour) + "\n";
    }
    return out;
}

std::string names_of(const MatrixAnswer& answer, const std::vector<std::size_t>& rows, bool wide) {
    std::vector<std::string> names;
    names.reserve(rows.size());
    for (const auto row : rows) {
        names.push_back(answer.rows[row].node);
    }
    return shown(wide ? migration::join(names) : short_list(names, most_names));
}

/// Classes as lines and columns, the largest first.
std::string class_grid(const MatrixAnswer& answer, const TableStyle& style) {
    const MatrixRows spread(answer);
    const auto members = spread.members();
    std::vector<std::size_t> order(members.size());
    std::iota(order.begin(), order.end(), 0U);
    std::stable_sort(order.begin(), order.end(), [&members](std::size_t a, std::size_t b) {
        return members[a].size() > members[b].size();
    });
    const auto cells_width = std::max<std::size_t>(2 * order.size() + 1, 7);
    auto out = paint("NODES  TARGETS  LEVEL  " + padded("TO", cells_width) + "NAMES", Tone::strong,
                     style.colour) +
               "\n";
    if (!style.headers) {
        out.clear();
    }
    for (const auto line : order) {
        std::string cells;
        for (const auto column : order) {
            cells += answer.classes[line].cells[column];
        }
        const auto& rows = members[line];
        out +=
            padded(std::to_string(rows.size()), 7) +
            (rows.empty() ? padded("-", 16) : level_and_destinations(answer.rows[rows.front()])) +
            cells_text(cells, style.colour) + "  " + names_of(answer, rows, style.wide) + "\n";
    }
    const auto outsiders = spread.outsiders();
    if (!outsiders.empty()) {
        out += std::to_string(outsiders.size()) +
               " cannot be compared with any other: " + names_of(answer, outsiders, style.wide) +
               "\n";
    }
    return out;
}

}  // namespace

std::string to_table(const MatrixAnswer& answer, const TableStyle& style) {
    const auto nodes = answer.rows.size();
    const auto left_out = left_out_lines(answer.left_out);
    if (nodes == 0) {
        return (style.headers ? "No nodes found.\n" : "") + left_out;
    }
    const bool by_node = nodes <= (style.wide ? most_cell_nodes : most_columns);
    const auto grid = by_node ? node_grid(answer, style) : class_grid(answer, style);
    if (!style.headers) {
        return grid + left_out;
    }
    const auto with_target =
        std::ranges::count_if(answer.rows, [](const auto& row) { return row.destinations > 0; });
    const auto verdict = fmt::format(
        "{} of {} nodes have a migration target for host-model VMs. The nodes form {} of equal "
        "CPUs.",
        with_target, nodes, count_of(answer.classes.size(), "class"));
    const auto* columns =
        by_node
            ? "TO: one column for each node, in the order of the rows; a dot is the node itself."
            : "TO: one column for each class, in the order of the rows.";
    return prose(verdict, style, 0, Tone::strong) + "\n" + grid +
           legend_lines({targets_legend, level_legend, columns, cell_legend}, style) +
           (style.wide && !answer.map.empty() ? field("CPU map", answer.map, style) : "") +
           left_out;
}

}  // namespace scout::cli
