// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "cli/evacuation/pressure_report.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "migration/pressure/eviction_order.h"
#include "migration/pressure/forecast_text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

using migration::EvictionLine;
using migration::PressureLine;
using migration::PressureReport;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct PressureOptions {
    std::vector<std::string> nodes;
};

template <class Number>
json::value json_or_null(const std::optional<Number>& number) {
    return number ? json::value(*number) : json::value(nullptr);
}

json::value json_seconds(const std::optional<milliseconds>& time) {
    return time ? json::value(std::chrono::floor<seconds>(*time).count()) : json::value(nullptr);
}

json::value json_seconds(const std::optional<seconds>& time) {
    return time ? json::value(time->count()) : json::value(nullptr);
}

json::value json_since(std::int64_t unix_ms) {
    return unix_ms > 0 ? json_text(rfc3339(WallTime{milliseconds{unix_ms}})) : json::value(nullptr);
}

/// Rounds down to hundredths.
double rounded(double confidence) {
    constexpr double parts = 100;
    return migration::confidence_percent(confidence) / parts;
}

json::object json_line(const PressureLine& line) {
    json::object object;
    object["signal"] = json_text(to_string(line.signal));
    object["kind"] = line.soft_grace ? "soft" : "hard";
    object["softGraceSeconds"] = json_seconds(line.soft_grace);
    object["available"] = line.room ? json::value(line.room->available) : json::value(nullptr);
    object["capacity"] = line.room ? json::value(line.room->capacity) : json::value(nullptr);
    object["threshold"] = line.at;
    object["reachedInSeconds"] =
        json_seconds(line.reached ? std::optional{line.reached->in} : std::nullopt);
    object["confidence"] =
        line.reached ? json::value(rounded(line.reached->confidence)) : json::value(nullptr);
    object["passedSeconds"] = json_seconds(line.passed_for);
    object["evictsInSeconds"] = json_seconds(line.evicts_in);
    object["warned"] = line.warned;
    return object;
}

json::object json_order(const EvictionLine& order) {
    json::array launchers;
    for (const auto& one : order.first) {
        json::object object;
        object["vmi"] = json_text_or_null(one.vmi);
        object["podUid"] = json_text(one.pod_uid);
        object["usage"] = json_or_null(one.usage);
        object["processes"] = json_or_null(one.processes);
        object["request"] = json_or_null(one.request);
        object["priority"] = json_or_null(one.priority);
        object["vmGraceSeconds"] = json_seconds(one.vm_grace);
        launchers.push_back(std::move(object));
    }
    json::object object;
    object["signal"] = json_text(to_string(order.signal));
    object["first"] = std::move(launchers);
    object["others"] = order.others;
    object["caveat"] = json_text_or_null(std::string{order_caveat(order)});
    return object;
}

json::object json_kubelet(const PressureReport& report) {
    json::object object;
    const auto graces = report.graces.value_or(migration::KubeletGraces{});
    object["softGraceSeconds"] = json_seconds(graces.soft);
    object["shutdownGraceSeconds"] = json_seconds(graces.shutdown);
    object["movesAtShutdown"] =
        graces.shutdown ? json::value(!graces.handler_stops) : json::value(nullptr);
    object["logindWarning"] = json_text_or_null(logind_warning(report.shutdown_delay));
    object["shortVms"] = report.short_guests;
    object["longestWantedSeconds"] = report.longest_wanted.count();
    return object;
}

json::object json_node(const PressureNode& node) {
    json::object object;
    object["node"] = json_text(node.name);
    object["freshness"] = node.told ? json_text(node.told->freshness) : json::value(nullptr);
    object["ageMs"] = node.told ? json::value(node.told->age_ms) : json::value(nullptr);
    json::value lines(nullptr);
    json::value order(nullptr);
    json::value kubelet(nullptr);
    std::string trouble;
    if (node.told) {
        const auto& report = *node.told->report;
        lines.emplace_array();
        for (const auto& line : report.lines) {
            lines.get_array().push_back(json_line(line));
        }
        order.emplace_array();
        for (const auto& each : report.order) {
            order.get_array().push_back(json_order(each));
        }
        kubelet = report.graces ? json::value(json_kubelet(report)) : json::value(nullptr);
        trouble = report.trouble;
    }
    object["thresholds"] = std::move(lines);
    object["evictionOrder"] = std::move(order);
    object["kubelet"] = std::move(kubelet);
    object["trouble"] = json_text_or_null(shortened(trouble));
    json::array conditions;
    for (const auto& condition : node.conditions) {
        conditions.push_back(json::object{{"type", json_text(condition.type)},
                                          {"status", json_text(condition.status)},
                                          {"since", json_since(condition.since_unix_ms)}});
    }
    object["conditions"] = std::move(conditions);
    object["taints"] = json_list(node.taints);
    return object;
}

int run_pressure(Session& session, const PressureOptions& options) {
    if (const auto checked = check_names_or_selector(session, options.nodes); !checked) {
        return session.fail_with(checked.error());
    }
    std::vector<std::string> nodes;
    for (const auto& argument : options.nodes) {
        auto node = node_argument("pressure", argument);
        if (!node) {
            return session.fail_with(node.error());
        }
        nodes.push_back(std::move(*node));
    }
    session.expect(needs::listing({needs::all_nodes}));
    auto answer = query_fleet(session, session.fleet(),
                              [&nodes](Fleet& fleet) { return fleet.pressure(nodes); });
    if (!answer) {
        return session.fail_with(answer.error());
    }
    const auto filter = session.node_filter();
    if (!filter) {
        return session.fail_with(filter.error());
    }
    std::erase_if(answer->nodes,
                  [&filter](const PressureNode& node) { return !filter->includes(node.name); });
    const auto scope = scope_text(session, *filter);
    return show_node_list(session, *answer, *filter, &pressure_json,
                          [&scope](const PressureListing& list, const TableStyle& style) {
                              return pressure_text(list, scope, style);
                          });
}

}  // namespace

json::value pressure_json(const PressureListing& answer) {
    json::array nodes;
    for (const auto& node : answer.nodes) {
        nodes.push_back(json_node(node));
    }
    auto object = json_answer();
    object["nodes"] = std::move(nodes);
    object["notes"] = json_sentences(answer.notes);
    return object;
}

void add_pressure_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "pressure",
                      .group = Group::protection,
                      .summary = "Show how close the nodes are to evicting VMs",
                      .examples = "  scoutctl pressure\n  scoutctl pressure n1 n2 -o wide\n"
                                  "  scoutctl pressure --from must-gather/\n",
                      .extra_format = Format::name},
                     run_pressure);
    command.add_option("NODE", options.nodes, "nodes to show (default: all)")->type_name("NODE");
    commands.add_node_filter_option(command);
    commands.add_source_options(command);
}

}  // namespace scout::cli
