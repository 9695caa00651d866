// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/pressure_report.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/byte_text.h"
#include "base/text/duration.h"
#include "cli/listing/listing.h"
#include "cli/output/prose.h"
#include "fleet/pressure_status.h"
#include "migration/core/feature_set.h"
#include "migration/pressure/eviction_order.h"
#include "migration/pressure/forecast_text.h"

namespace scout::cli {
namespace {

using fleet::PressureStatus;
using migration::EvictionLine;
using migration::PressureLine;
using migration::PressureReport;
using migration::PressureSignal;
using std::chrono::milliseconds;
using std::chrono::seconds;

Cell pressure_cell(PressureStatus status) {
    switch (status) {
        case PressureStatus::normal:
            return {.text = "normal", .tone = Tone::good};
        case PressureStatus::warning:
            return {.text = "warning", .tone = Tone::doubtful};
        case PressureStatus::pressure:
            return {.text = "pressure", .tone = Tone::bad};
        case PressureStatus::unknown:
            break;
    }
    return {.text = "unknown", .tone = Tone::doubtful};
}

/// "1.5 GiB" for signals in bytes, otherwise the number.
std::string amount(PressureSignal signal, std::uint64_t value) {
    const auto word = to_string(signal);
    if (!word.ends_with("available") || signal == PressureSignal::pid_available) {
        return std::to_string(value);
    }
    return byte_text(value);
}

std::string reached_text(const PressureLine& line) {
    if (line.passed_for) {
        return "passed " + age_text(*line.passed_for) + " ago";
    }
    if (!line.reached) {
        return {};
    }
    return age_text(line.reached->in) + " (" +
           std::to_string(std::lround(migration::confidence_percent(line.reached->confidence))) +
           " %)";
}

/// "shop/a, shop/b (+3)"
std::string first_text(const PressureReport& report, PressureSignal signal) {
    for (const auto& order : report.order) {
        if (order.signal != migration::ranked_as(signal)) {
            continue;
        }
        std::vector<std::string> names;
        const auto shown = std::min(order.first.size(), migration::told_launchers);
        for (std::size_t i = 0; i < shown; ++i) {
            const auto& one = order.first[i];
            names.push_back(one.vmi.empty() ? one.pod_uid : one.vmi);
        }
        const auto others = order.others + order.first.size() - shown;
        return migration::join(names) +
               (others > 0 ? " (+" + std::to_string(others) + ")" : std::string{});
    }
    return {};
}

/// The share of the capacity that is left above the threshold.
double headroom(const PressureLine& line) {
    if (!line.room || line.room->capacity == 0) {
        return 1;
    }
    return (static_cast<double>(line.room->available) - static_cast<double>(line.at)) /
           static_cast<double>(line.room->capacity);
}

bool is_approached(const PressureLine& line) {
    return line.warned || line.passed_for || line.reached;
}

/// The thresholds that are passed or approached, or else the nearest one; and all unreadable ones.
std::vector<PressureLine> thresholds_to_show(const PressureReport& report, bool wide) {
    const PressureLine* nearest = nullptr;
    if (std::ranges::none_of(report.lines, is_approached)) {
        for (const auto& line : report.lines) {
            if (line.room && (nearest == nullptr || headroom(line) < headroom(*nearest))) {
                nearest = &line;
            }
        }
    }
    std::vector<PressureLine> lines;
    for (const auto& line : report.lines) {
        if (wide || !line.room || is_approached(line) || &line == nearest) {
            lines.push_back(line);
        }
    }
    return lines;
}

/// A threshold has no value until the agent has read the signal's capacity.
std::string threshold_text(const PressureLine& line) {
    return fmt::format("{} ({})",
                       line.room || line.at > 0 ? amount(line.signal, line.at) : "unknown",
                       line.soft_grace ? "soft" : "hard");
}

/// The columns of -o wide, as a sentence.
std::string forecast_remark(const PressureReport& report, const PressureLine& line) {
    auto text = fmt::format("the {} threshold of {} ", line.soft_grace ? "soft" : "hard",
                            to_string(line.signal));
    if (line.passed_for) {
        text += "was " + reached_text(line);
    } else if (line.reached) {
        text += fmt::format("is expected in {} ({} % confidence)", age_text(line.reached->in),
                            std::lround(migration::confidence_percent(line.reached->confidence)));
    } else {
        text += "was near in the last minutes";
    }
    if (line.evicts_in) {
        text += "; eviction starts in " + age_text(*line.evicts_in);
    }
    const auto first = first_text(report, line.signal);
    return first.empty() ? text : fmt::format("{}; evicted first: {}", text, first);
}

struct PressureRows {
    std::vector<std::vector<Cell>> cells;
    bool has_thresholds = false;
    bool has_disk_order = false;
};

void add_pressure_rows(const PressureNode& node, bool wide, PressureRows& rows) {
    const auto status = pressure_cell(pressure_status(node));
    if (!node.told || node.told->report->lines.empty()) {
        rows.cells.push_back({{.text = node.name}, status});
        return;
    }
    const auto& report = *node.told->report;
    for (const auto& line : thresholds_to_show(report, wide)) {
        const auto first = first_text(report, line.signal);
        const auto warning = line.warned ? Tone::doubtful : Tone::plain;
        rows.has_thresholds = true;
        rows.has_disk_order =
            rows.has_disk_order ||
            ((wide || is_approached(line)) && !first.empty() && is_of_filesystem(line.signal));
        auto& row = rows.cells.emplace_back(std::vector<Cell>{
            {.text = node.name},
            status,
            {.text = std::string(to_string(line.signal)),
             .tone = line.passed_for ? Tone::bad : warning},
            {.text = line.room ? amount(line.signal, line.room->available) : "unknown"},
            {.text = threshold_text(line)}});
        if (wide) {
            row.insert(row.end(), {{.text = reached_text(line)},
                                   {.text = line.evicts_in ? age_text(*line.evicts_in) : ""},
                                   {.text = first}});
        }
    }
}

std::string kubelet_line(const PressureReport& report, bool wide) {
    if (!report.graces || (!wide && report.short_guests == 0)) {
        return {};
    }
    const auto& graces = *report.graces;
    const auto time = [](const std::optional<seconds>& grace, const char* none) {
        return grace ? fmt::format("{} s", grace->count()) : none;
    };
    auto line = fmt::format(
        "{} {} at an eviction and {} at a node shutdown",
        logind_warning(report.shutdown_delay).empty() ? "the kubelet gives pods" : "pods get",
        time(graces.soft, "no time (it has no soft threshold)"), time(graces.shutdown, "no time"));
    if (graces.shutdown && graces.handler_stops) {
        line += "; no VM can migrate during a shutdown, because virt-handler stops too";
    }
    if (report.short_guests > 0) {
        line += fmt::format("; the shutdown time is too short for {} (up to {} s needed)",
                            count_of(report.short_guests, "VM"), report.longest_wanted.count());
    }
    return line;
}

/// True if the agent lacks the priority of a launcher pod that it ranked.
bool is_guessed(const PressureReport& report) {
    return std::any_of(report.order.begin(), report.order.end(), [](const EvictionLine& order) {
        return std::any_of(order.first.begin(), order.first.end(),
                           [](const auto& one) { return !one.priority; });
    });
}

std::vector<std::string> agent_remarks(const fleet::ToldPressure& told, bool wide) {
    const auto& report = *told.report;
    std::vector<std::string> remarks{kubelet_line(report, wide),
                                     logind_warning(report.shutdown_delay), report.trouble};
    std::vector<std::string> unread;
    for (const auto& line : report.lines) {
        if (!line.room) {
            unread.emplace_back(to_string(line.signal));
        }
        if (!wide && is_approached(line)) {
            remarks.push_back(forecast_remark(report, line));
        }
        if (line.signal == PressureSignal::pid_available && (wide || is_approached(line))) {
            const auto order = std::ranges::find(report.order, line.signal, &EvictionLine::signal);
            const std::string caveat{order == report.order.end() ? "" : order_caveat(*order)};
            if (std::ranges::count(remarks, caveat) == 0) {
                remarks.push_back(caveat);
            }
        }
    }
    if (!unread.empty()) {
        remarks.push_back("the agent could not read " +
                          migration::join(migration::make_feature_set(std::move(unread))));
    }
    if (is_guessed(report)) {
        remarks.emplace_back(
            "the eviction order is a guess, because the agent does not know the priority and "
            "requests of some launcher pods");
    }
    if (told.freshness != "fresh") {
        remarks.push_back(fmt::format("the agent is {}; its last report is {} old", told.freshness,
                                      age_text(milliseconds(told.age_ms))));
    }
    return remarks;
}

/// What the table has no column for. Entries may be empty.
std::vector<std::string> pressure_remarks(const PressureNode& node, bool wide) {
    std::vector<std::string> remarks;
    if (node.told) {
        remarks = agent_remarks(*node.told, wide);
    }
    for (const auto& condition : node.conditions) {
        if (condition.status != "False") {
            const auto since =
                condition.since_unix_ms > 0
                    ? " since " + rfc3339(WallTime{milliseconds{condition.since_unix_ms}})
                    : "";
            remarks.push_back(
                fmt::format("the condition {} is {}{}", condition.type, condition.status, since));
        }
    }
    if (wide && !node.taints.empty()) {
        remarks.push_back("taints: " + migration::join(node.taints));
    }
    return remarks;
}

std::string pressure_verdict(const PressureListing& answer, std::string_view scope) {
    const auto count = [&answer](PressureStatus status) {
        return static_cast<std::size_t>(
            std::ranges::count(answer.nodes, status, fleet::pressure_status));
    };
    auto line = fmt::format("{} of {} nodes{} are under pressure.", count(PressureStatus::pressure),
                            answer.nodes.size(), scope);
    if (const auto warned = count(PressureStatus::warning); warned > 0) {
        line += fmt::format(" An eviction threshold is near on {}.", count_of(warned, "node"));
    }
    if (const auto unknown = count(PressureStatus::unknown); unknown > 0) {
        line += fmt::format(" The status of {} is unknown.", count_of(unknown, "node"));
    }
    return line;
}

/// Nodes with the same remark share a line.
std::string pressure_notes(const PressureListing& answer, bool has_disk_order,
                           const TableStyle& style) {
    std::map<std::string, std::vector<std::string>> nodes_by_remark;
    for (const auto& node : answer.nodes) {
        for (const auto& remark : pressure_remarks(node, style.wide)) {
            nodes_by_remark[remark].push_back(node.name);
        }
    }
    nodes_by_remark.erase("");
    std::string out;
    for (const auto& [remark, nodes] : nodes_by_remark) {
        out += prose(fmt::format("{}: {}", some_names(nodes, style), remark), style);
    }
    for (const auto& note : answer.notes) {
        out += prose("note: " + note, style);
    }
    if (has_disk_order) {
        out += prose(fmt::format("note: {}", migration::filesystem_order_caveat), style);
    }
    return out.empty() ? out : "\n" + out;
}

}  // namespace

std::string pressure_text(const PressureListing& answer, std::string_view scope,
                          const TableStyle& style) {
    PressureRows rows;
    for (const auto& node : answer.nodes) {
        add_pressure_rows(node, style.wide, rows);
    }
    const std::vector<std::string> headers{"NAME",      "STATUS",     "SIGNAL",    "AVAILABLE",
                                           "THRESHOLD", "REACHED-IN", "EVICTS-IN", "FIRST-EVICTED"};
    const std::size_t fixed = rows.has_thresholds && style.wide ? headers.size() : 2;
    auto table = compact_table(headers, std::move(rows.cells), fixed).text(style);
    if (!style.headers) {
        return table;
    }
    if (rows.has_thresholds) {
        table += legend_lines(
            {style.wide ? "REACHED-IN: forecast time until the threshold, with its confidence."
                        : "Use -o wide for all thresholds and the eviction order."},
            style);
    }
    return prose(pressure_verdict(answer, scope), style, 0, Tone::strong) + "\n" + table +
           pressure_notes(answer, rows.has_disk_order, style);
}

}  // namespace scout::cli
