// SPDX-License-Identifier: Apache-2.0
#include "cli/output/render_table.h"

#include <cstddef>
#include <string>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "cli/output/json_text.h"
#include "cli/output/render_json.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

constexpr std::size_t short_features = 6;

std::string listed(const std::vector<std::string>& names, const TableStyle& style) {
    return style.wide ? migration::join(names) : short_list(names, short_features);
}

/// What of a reason fits behind a verdict in one line.
std::string first_reason(const migration::Comparison& comparison) {
    return comparison.reasons.empty() ? std::string{} : comparison.reasons.front().text;
}

/// All of them, or the first and how many there are besides.
std::string reasons_text(const migration::Comparison& comparison, const TableStyle& style) {
    auto text = first_reason(comparison);
    const auto& reasons = comparison.reasons;
    if (reasons.size() < 2) {
        return text;
    }
    if (!style.wide) {
        return text + " (and " + std::to_string(reasons.size() - 1) + " more)";
    }
    for (std::size_t i = 1; i < reasons.size(); ++i) {
        text += "; " + reasons[i].text;
    }
    return text;
}

std::string gate_and_truth(const migration::Comparison& comparison, const TableStyle& style) {
    return "  " + paint("stock gate", Tone::faint, style.colour) + " " +
           paint(gate_text(comparison.gate), tone_of(comparison.gate), style.colour) + ", " +
           paint("CPU truth", Tone::faint, style.colour) + " " + painted(comparison.truth, style) +
           "\n";
}

constexpr const char* assumption =
    "known by a bare <cpu>: its own features are taken as what the hypervisor supports";

/// What an answer rests on besides the documents.
std::string grounds_lines(const std::string& map, bool assumed, const TableStyle& style) {
    return (map.empty() ? "" : field("CPU map", map, style)) +
           (assumed ? field("Assumed", assumption, style) : "");
}

/// The same for all nodes together.
std::string grounds_lines(const migration::Placement& answer, const TableStyle& style) {
    std::vector<std::string> maps;
    std::vector<std::string> assumed;
    for (const auto& node : answer.nodes) {
        if (!node.comparison.map.empty()) {
            maps.push_back(node.comparison.map);
        }
        if (node.comparison.assumed) {
            assumed.push_back(node.node);
        }
    }
    maps = migration::make_feature_set(std::move(maps));
    return (maps.empty() ? "" : field("CPU map", migration::join(maps), style)) +
           (assumed.empty() ? ""
                            : field("Assumed", listed(assumed, style) + ": " + assumption, style));
}

std::string note_lines(const std::vector<std::string>& notes, const TableStyle& style) {
    std::string out;
    for (const auto& note : notes) {
        out += field("Note", note, style);
    }
    return out;
}

std::string gap_line(const migration::Comparison& comparison, const TableStyle& style) {
    if (!comparison.gap()) {
        return {};
    }
    return "  " +
           paint("KubeVirt's labels let this migration start, and libvirt refuses it there.",
                 Tone::bad, style.colour) +
           "\n";
}

}  // namespace

std::string to_table(const migration::Placement& answer, const TableStyle& style) {
    Table table(style.wide
                    ? std::vector<std::string>{"NODE", "VERDICT", "STOCK", "TRUTH", "GAP", "WHY"}
                    : std::vector<std::string>{"NODE", "VERDICT", "GAP", "WHY"});
    for (const auto& node : answer.nodes) {
        const auto& comparison = node.comparison;
        std::vector<Cell> row{{.text = node.node},
                              {.text = std::string(to_string(comparison.verdict)),
                               .tone = tone_of(comparison.verdict)}};
        if (style.wide) {
            row.push_back({.text = std::string(gate_text(comparison.gate)),
                           .tone = tone_of(comparison.gate)});
            row.push_back({.text = std::string(to_string(comparison.truth)),
                           .tone = tone_of(comparison.truth)});
        }
        row.push_back({.text = comparison.gap() ? "gap" : "", .tone = Tone::bad});
        row.push_back({.text = reasons_text(comparison, style)});
        table.add(std::move(row));
    }
    auto out = field("Subject", answer.subject, style);
    if (!answer.source.empty()) {
        out += field("Source", answer.source, style);
    }
    return out + table.text(style) + "\n" + shown(summary(answer)) + "\n" +
           note_lines(answer.notes, style) + grounds_lines(answer, style);
}

std::string explain(const migration::Placement& answer, const TableStyle& style) {
    const bool named_by_source = answer.source.empty() || answer.subject.ends_with(answer.source);
    std::string out;
    for (const auto& node : answer.nodes) {
        const auto& comparison = node.comparison;
        out +=
            shown(answer.subject) + (named_by_source ? "" : " (on " + shown(answer.source) + ")") +
            " → " + shown(node.node) + ": " + painted(comparison.verdict, style) + "\n" +
            gate_and_truth(comparison, style) + reason_lines(comparison.reasons, style) +
            gap_line(comparison, style) + grounds_lines(comparison.map, comparison.assumed, style);
    }
    return out + note_lines(answer.notes, style);
}

}  // namespace scout::cli
