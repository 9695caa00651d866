// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/where_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/output/answers.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/placement/placement_output.h"
#include "migration/placement/cheapest_change.h"

namespace scout::cli {
namespace {

using migration::Placement;
using migration::Verdict;

constexpr std::size_t max_headline_nodes = 5;
constexpr std::size_t max_group_nodes = 3;
/// Some reasons quote a node's own numbers, so they can differ for every node.
constexpr std::size_t max_rows_per_code = 4;

/// What a migration to a node comes to, in the order of the table.
enum class NodeOutcome : std::uint8_t { can, will_fail, unknown, cannot };

NodeOutcome node_outcome(const migration::Comparison& comparison) {
    if (comparison.gap()) {
        return NodeOutcome::will_fail;
    }
    if (comparison.verdict == Verdict::unknown) {
        return NodeOutcome::unknown;
    }
    return comparison.verdict == Verdict::can ? NodeOutcome::can : NodeOutcome::cannot;
}

Cell outcome_cell(NodeOutcome outcome) {
    switch (outcome) {
        case NodeOutcome::can:
            return {.text = "can", .tone = Tone::good};
        case NodeOutcome::will_fail:
            return {.text = "WILL FAIL", .tone = Tone::bad};
        case NodeOutcome::unknown:
            return {.text = "unknown", .tone = Tone::doubtful};
        case NodeOutcome::cannot:
            break;
    }
    return {.text = "cannot", .tone = Tone::bad};
}

std::vector<std::string> nodes_with(const Placement& placement, NodeOutcome outcome) {
    std::vector<std::string> names;
    for (const auto& [node, comparison] : placement.nodes) {
        if (node_outcome(comparison) == outcome) {
            names.push_back(node);
        }
    }
    return names;
}

std::string where_verdict(const Placement& placement) {
    const auto& vm = placement.subject;
    const auto total = placement.nodes.size();
    const auto all = fmt::format("{} {}", total, total == 1 ? "node" : "nodes");
    switch (overall(placement)) {
        case Verdict::can: {
            const auto targets = nodes_with(placement, NodeOutcome::can);
            return fmt::format("{} can migrate to {} of {}: {}", vm, targets.size(), all,
                               short_list(targets, max_headline_nodes));
        }
        case Verdict::cannot:
            return total > 1 ? fmt::format("{} cannot migrate to any of {}", vm, all)
                             : fmt::format("{} cannot migrate to another node", vm);
        case Verdict::unknown:
            break;
    }
    return fmt::format("It is unknown whether {} can migrate: {}", vm,
                       total == 0
                           ? "there is no other node to check"
                           : fmt::format("the result is unknown for {} of {}",
                                         nodes_with(placement, NodeOutcome::unknown).size(), all));
}

std::string where_headline(const Placement& placement, const TableStyle& style) {
    auto out =
        style.uncertain
            ? incomplete_headline(fmt::format("whether {} can migrate", placement.subject), style)
            : prose(where_verdict(placement), style, 0, tone_of(overall(placement)));
    out += incomplete_warning(overall(placement) == Verdict::can, style);
    if (const auto failing = nodes_with(placement, NodeOutcome::will_fail); !failing.empty()) {
        out +=
            prose(fmt::format("Warning: a migration to {} will fail. {}.",
                              short_list(failing, max_headline_nodes), gap_explanation(placement)),
                  style, 0, Tone::bad);
    }
    if (const auto change = migration::cheapest_change(placement)) {
        out += prose("Cheapest change: " + *change, style);
    }
    if (!placement.source.empty() && !placement.subject.ends_with("@" + placement.source) &&
        !placement.subject.ends_with(":" + placement.source) &&
        placement.subject != placement.source) {
        out += prose("Current node: " + placement.source, style);
    }
    return out;
}

/// Nodes with the same outcome and the same first reason.
struct NodeGroup {
    std::string reason;
    std::vector<std::string> nodes;
    std::size_t with_more = 0;  ///< how many of the nodes have further reasons
};

std::string group_reason(const NodeGroup& group) {
    if (group.with_more == 0) {
        return group.reason;
    }
    return group.reason + (group.with_more == group.nodes.size()
                               ? " (more with -o wide)"
                               : " (more for some nodes with -o wide)");
}

/// Puts the largest groups first, and merges those that exceed the limit into one.
std::vector<NodeGroup> limited_groups(const std::map<std::string, NodeGroup>& by_reason) {
    std::vector<NodeGroup> groups;
    groups.reserve(by_reason.size());
    for (const auto& [reason, group] : by_reason) {
        groups.push_back(group);
    }
    std::ranges::stable_sort(groups, std::greater{},
                             [](const NodeGroup& group) { return group.nodes.size(); });
    if (groups.size() <= max_rows_per_code) {
        return groups;
    }
    auto& rest = groups[max_rows_per_code - 1];
    rest.reason =
        fmt::format("other reasons of this kind; on {}: {}", rest.nodes.front(), rest.reason);
    for (const auto& group : std::span(groups).subspan(max_rows_per_code)) {
        rest.nodes.insert(rest.nodes.end(), group.nodes.begin(), group.nodes.end());
    }
    rest.with_more = rest.nodes.size();
    groups.resize(max_rows_per_code);
    return groups;
}

Table grouped_nodes_table(const Placement& placement) {
    using Kind = std::pair<NodeOutcome, std::optional<migration::ReasonCode>>;
    std::map<Kind, std::map<std::string, NodeGroup>> kinds;
    for (const auto& [node, comparison] : placement.nodes) {
        const auto reasons = distinct_reasons(comparison);
        Kind kind{node_outcome(comparison), std::nullopt};
        std::string text;
        if (!reasons.empty()) {
            kind.second = reasons.front().code;
            text = reasons.front().text;
        }
        auto& group = kinds[kind][text];
        group.reason = std::move(text);
        group.nodes.push_back(node);
        group.with_more += reasons.size() > 1 ? 1U : 0U;
    }
    Table table({"VERDICT", "NODES", "REASON"});
    for (const auto& [kind, by_reason] : kinds) {
        for (const auto& group : limited_groups(by_reason)) {
            table.add({outcome_cell(kind.first),
                       {.text = short_list(group.nodes, max_group_nodes)},
                       {.text = group_reason(group)}});
        }
    }
    return table;
}

Table each_node_table(const Placement& placement) {
    Table table({"NODE", "VERDICT", "LABELS/SCHEDULER", "CPU", "REASONS"});
    for (const auto& [node, comparison] : placement.nodes) {
        std::vector<std::string> reasons;
        for (auto& reason : distinct_reasons(comparison)) {
            reasons.push_back(std::move(reason.text));
        }
        table.add(
            {{.text = node},
             outcome_cell(node_outcome(comparison)),
             {.text = std::string{gate_text(comparison.gate)}, .tone = tone_of(comparison.gate)},
             {.text = std::string{gate_text(comparison.truth)}, .tone = tone_of(comparison.truth)},
             {.text = fmt::format("{}", fmt::join(reasons, "; "))}});
    }
    return table;
}

}  // namespace

std::string where_table(const Placement& placement, const TableStyle& style) {
    auto rows =
        (style.wide ? each_node_table(placement) : grouped_nodes_table(placement)).text(style);
    if (!style.headers) {
        return rows;
    }
    const auto notes = placement_notes(placement, style);
    return where_headline(placement, style) + (placement.nodes.empty() ? "" : "\n" + rows) +
           (notes.empty() ? "" : "\n" + notes);
}

}  // namespace scout::cli
