// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/cpu/guest_output.h"
#include "cli/cpu/node_output.h"
#include "cli/cpu/profile_output.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct NodeOptions {
    std::string node;
};

json::object json_facts(const migration::HostFacts& facts) {
    json::object object;
    object["tscHz"] = facts.tsc_hz ? json::value(*facts.tsc_hz) : json::value(nullptr);
    object["tscScalable"] = facts.tsc_scalable;
    object["numaCells"] =
        facts.numa_cells != 0 ? json::value(facts.numa_cells) : json::value(nullptr);
    object["microcode"] = json_text_or_null(facts.microcode);
    object["kernel"] = json_text_or_null(facts.kernel);
    object["bios"] = json_text_or_null(facts.bios);
    object["libvirt"] = json_text_or_null(facts.libvirt_version);
    object["hypervisor"] = json_text_or_null(facts.hypervisor_version);
    return object;
}

json::value node_detail_json(const NodeDetail& answer) {
    auto object = json_answer();
    for (auto& member : node_line_json(answer.line)) {
        object[member.key()] = member.value();
    }
    object["yardstick"] = json_text_or_null(answer.yardstick);
    object["profile"] = answer.profile ? profile_json(*answer.profile) : json::value(nullptr);
    object["facts"] = json_facts(answer.facts);
    object["labels"] = json_labels(answer.labels);
    object["guestList"] = json_guests(answer.guests);
    return object;
}

std::string field_if_known(std::string_view title, std::string_view text, const TableStyle& style) {
    return text.empty() ? "" : field(title, text, style);
}

std::string host_fact_lines(const migration::HostFacts& facts, const TableStyle& style) {
    const auto tsc =
        facts.tsc_hz ? fmt::format("{} Hz{}", *facts.tsc_hz, facts.tsc_scalable ? ", scalable" : "")
                     : "";
    return field_if_known("Kernel", facts.kernel, style) +
           field_if_known("Microcode", facts.microcode, style) +
           field_if_known("BIOS", facts.bios, style) +
           field_if_known("libvirt", facts.libvirt_version, style) +
           field_if_known("Hypervisor", facts.hypervisor_version, style) +
           field_if_known("TSC", tsc, style);
}

std::string targets_text(const NodeLine& node) {
    if (!node.level) {
        return node.not_counted.empty() ? "" : "not counted: " + node.not_counted;
    }
    return fmt::format("host-model VMs can migrate to {} (level {} of 100)",
                       count_of(node.destinations, "other node"), *node.level);
}

std::string node_detail_text(const NodeDetail& answer, const TableStyle& style) {
    const auto& node = answer.line;
    auto out =
        field("Name", node.name, style) +
        field_if_known("Status", node.schedulable ? node_status_cell(node).text : "", style) +
        field_if_known("Agent", node_agent_cell(node).text, style) +
        field_if_known("Targets", targets_text(node), style) +
        field_if_known("Based on", answer.yardstick, style) +
        field_if_known("Source", style.wide ? node.source : "", style);
    for (const auto& notice : node.notices) {
        out += field("Notice", notice, style);
    }
    out += answer.profile ? profile_text(*answer.profile, style)
                          : field("CPU", "unknown: " + node.reason, style);
    out += host_fact_lines(answer.facts, style);
    out +=
        field("Labels",
              fmt::format("{}{}", answer.labels.size(), style.wide ? "" : " (-o wide lists them)"),
              style);
    if (style.wide) {
        for (const auto& [key, value] : answer.labels) {
            out += fmt::format("  {}={}\n", shown(key), shown(value));
        }
    }
    return answer.guests.empty() ? out : out + "\n" + guest_rows(answer.guests, style);
}

int run_node(Session& session, const NodeOptions& options) {
    const auto node = node_argument("node", options.node);
    if (!node) {
        return session.fail_with(node.error());
    }
    session.expect(needs::listing({needs::all_vmis}, *node));
    const auto answer =
        query_fleet(session, session.fleet(), [&node](Fleet& fleet) { return fleet.node(*node); });
    return answer ? session.show(*answer, &node_detail_json, &node_detail_text)
                  : session.fail_with(answer.error());
}

}  // namespace

void add_node_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "node",
         .group = Group::placement,
         .summary = "Show the CPU models, features and VMs of one node",
         .examples = "  scoutctl node n1\n  scoutctl node n1 --from must-gather/ -o wide\n"},
        run_node);
    command.add_option("NODE", options.node, "name of the node")->required()->type_name("NODE");
    commands.add_source_options(command);
    commands.add_machine_type_option(command);
    commands.add_layer_option(command);
}

}  // namespace scout::cli
