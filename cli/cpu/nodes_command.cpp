// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/duration.h"
#include "cli/cpu/node_output.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/write_levels.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct NodesOptions {
    std::vector<std::string> nodes;
};

json::value nodes_json(const NodesAnswer& answer) {
    auto object = json_answer();
    object["map"] = json_text_or_null(answer.map);
    json::array nodes;
    nodes.reserve(answer.nodes.size());
    for (const auto& node : answer.nodes) {
        nodes.push_back(node_line_json(node));
    }
    object["nodes"] = std::move(nodes);
    return object;
}

/// Why the node has no level, or cannot be compared.
std::string node_note(const NodeLine& node) {
    const bool both = !node.reason.empty() && !node.not_counted.empty();
    return node.not_counted + (both ? "; " : "") + node.reason;
}

/// Nodes with the same note share a line.
std::string node_note_lines(const std::vector<NodeLine>& nodes, const TableStyle& style) {
    std::map<std::string, std::vector<std::string>> by_note;
    for (const auto& node : nodes) {
        by_note[node_note(node)].push_back(node.name);
        if (!node.freshness.empty() && node.freshness != "fresh") {
            by_note[fmt::format("the agent is {}; its last report is {} old", node.freshness,
                                age_text(std::chrono::milliseconds(node.age_ms)))]
                .push_back(node.name);
        }
    }
    by_note.erase("");
    std::string out = by_note.empty() ? "" : "\n";
    for (const auto& [note, names] : by_note) {
        out += prose(some_names(names, style) + ": " + note, style);
    }
    return out;
}

std::vector<Cell> node_row(const NodeLine& node) {
    return {{.text = node.name},
            node_status_cell(node),
            {.text = node.host_model},
            {.text = std::to_string(node.guests)},
            {.text = node.level ? std::to_string(node.destinations) : ""},
            {.text = node.level ? std::to_string(*node.level) : ""},
            {.text = node.freshness, .tone = node_agent_cell(node).tone}};
}

std::vector<Cell> wide_node_row(const NodeLine& node) {
    constexpr std::size_t digest_length = 12;
    return {{.text = node.name},
            node_status_cell(node),
            {.text = node.arch},
            {.text = node.vendor},
            {.text = node.host_model},
            {.text = std::to_string(node.guests)},
            {.text = node.level ? std::to_string(node.destinations) : ""},
            {.text = node.level ? std::to_string(*node.level) : ""},
            node_agent_cell(node),
            {.text = node.virt_type},
            {.text = node.source},
            {.text = node.digest.substr(0, digest_length)},
            {.text = migration::join(node.notices)},
            {.text = node_note(node)}};
}

std::string nodes_table(const NodesAnswer& answer, const TableStyle& style) {
    std::vector<std::vector<Cell>> rows;
    rows.reserve(answer.nodes.size());
    for (const auto& node : answer.nodes) {
        rows.push_back(style.wide ? wide_node_row(node) : node_row(node));
    }
    const auto table =
        style.wide
            ? compact_table({"NAME", "STATUS", "ARCH", "VENDOR", "HOST-MODEL", "VMS", "TARGETS",
                             "LEVEL", "AGENT", "DOMAIN", "SOURCE", "PROFILE", "NOTICES", "NOTE"},
                            std::move(rows), 8)
            : compact_table({"NAME", "STATUS", "HOST-MODEL", "VMS", "TARGETS", "LEVEL", "AGENT"},
                            std::move(rows), 6);
    if (!style.headers) {
        return table.text(style);
    }
    return table.text(style) + (style.wide ? "" : node_note_lines(answer.nodes, style)) +
           legend_lines({targets_legend, level_legend}, style);
}

/// Keeps the named nodes, or all nodes if there are no names.
Status keep_named_nodes(std::vector<NodeLine>& nodes, const std::vector<std::string>& arguments) {
    NameSet names;
    for (const auto& argument : arguments) {
        auto name = node_argument("nodes", argument);
        if (!name) {
            return fail(std::move(name.error()));
        }
        if (std::ranges::count(nodes, *name, &NodeLine::name) == 0) {
            std::vector<std::string> known;
            std::ranges::transform(nodes, std::back_inserter(known), &NodeLine::name);
            return fail(Errc::not_found,
                        fmt::format("node '{}' not found{}", *name, suggestion(*name, known)));
        }
        names.insert(std::move(*name));
    }
    std::erase_if(nodes, [&names](const NodeLine& node) {
        return !names.empty() && !names.contains(node.name);
    });
    return {};
}

int run_nodes(Session& session, const NodesOptions& options) {
    if (const auto checked = check_names_or_selector(session, options.nodes); !checked) {
        return session.fail_with(checked.error());
    }
    session.expect(needs::listing({needs::all_nodes}));
    auto answer = query_fleet(session, session.fleet(), [](Fleet& fleet) { return fleet.nodes(); });
    if (!answer) {
        return session.fail_with(answer.error());
    }
    if (const auto kept = keep_named_nodes(answer->nodes, options.nodes); !kept) {
        return session.fail_with(kept.error());
    }
    const auto filter = session.node_filter();
    if (!filter) {
        return session.fail_with(filter.error());
    }
    std::erase_if(answer->nodes,
                  [&filter](const NodeLine& node) { return !filter->includes(node.name); });
    return show_node_list(session, *answer, *filter, &nodes_json, &nodes_table);
}

}  // namespace

void add_nodes_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "nodes",
                      .group = Group::placement,
                      .summary = "List the nodes with their CPUs and migration targets",
                      .examples = "  scoutctl nodes\n"
                                  "  scoutctl nodes -l kubernetes.io/arch=amd64 -o wide\n"
                                  "  scoutctl nodes --from must-gather/ -o json\n",
                      .extra_format = Format::name},
                     run_nodes);
    command.add_option("NODE", options.nodes, "nodes to show (default: all)")->type_name("NODE");
    commands.add_node_filter_option(command);
    commands.add_source_options(command);
    commands.add_machine_type_option(command);
    commands.add_layer_option(command);
}

}  // namespace scout::cli
