// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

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

struct NodesOptions {};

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
    }
    by_note.erase("");
    std::string out = by_note.empty() ? "" : "\n";
    for (const auto& [note, names] : by_note) {
        out += prose(some_names(names, style) + ": " + note, style);
    }
    return out;
}

std::vector<Cell> node_row(const NodeLine& node, bool wide) {
    constexpr std::size_t digest_length = 12;
    const auto if_wide = [wide](std::string text) {
        return wide ? Cell{.text = std::move(text)} : Cell{};
    };
    return {{.text = node.name},
            node_status_cell(node),
            {.text = node.arch},
            {.text = node.vendor},
            {.text = node.host_model},
            {.text = std::to_string(node.guests)},
            {.text = node.level ? std::to_string(node.destinations) : ""},
            {.text = node.level ? std::to_string(*node.level) : ""},
            node_agent_cell(node),
            if_wide(node.virt_type),
            if_wide(node.source),
            if_wide(node.digest.substr(0, digest_length)),
            if_wide(migration::join(node.notices)),
            if_wide(node_note(node))};
}

std::string nodes_table(const NodesAnswer& answer, const TableStyle& style) {
    constexpr std::size_t fixed_columns = 8;
    std::vector<std::vector<Cell>> rows;
    rows.reserve(answer.nodes.size());
    for (const auto& node : answer.nodes) {
        rows.push_back(node_row(node, style.wide));
    }
    const auto table =
        compact_table({"NAME", "STATUS", "ARCH", "VENDOR", "HOST-MODEL", "VMS", "TARGETS", "LEVEL",
                       "AGENT", "DOMAIN", "SOURCE", "PROFILE", "NOTICES", "NOTE"},
                      std::move(rows), fixed_columns);
    if (!style.headers) {
        return table.text(style);
    }
    return table.text(style) + (style.wide ? "" : node_note_lines(answer.nodes, style)) +
           legend_lines({targets_legend, level_legend}, style);
}

int run_nodes(Session& session, const NodesOptions& /*options*/) {
    session.expect(needs::listing({needs::all_nodes}));
    auto answer = query_fleet(session, session.fleet(), [](Fleet& fleet) { return fleet.nodes(); });
    if (!answer) {
        return session.fail_with(answer.error());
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
    auto& command = commands
                        .add({.name = "nodes",
                              .group = Group::placement,
                              .summary = "List the nodes with their CPUs and migration targets",
                              .examples = "  scoutctl nodes\n"
                                          "  scoutctl nodes -l kubernetes.io/arch=amd64 -o wide\n"
                                          "  scoutctl nodes --from must-gather/ -o json\n",
                              .extra_format = Format::name},
                             run_nodes)
                        .first;
    commands.add_node_filter_option(command);
    commands.add_source_options(command);
    commands.add_machine_type_option(command);
    commands.add_layer_option(command);
}

}  // namespace scout::cli
