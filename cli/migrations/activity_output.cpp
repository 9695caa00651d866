// SPDX-License-Identifier: Apache-2.0
#include "cli/migrations/activity_output.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/byte_text.h"
#include "base/text/duration.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/migrate/move_output.h"
#include "cli/output/disk_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cluster/guard/disk_text.h"
#include "cluster/model/domain_records.h"
#include "kube/objects/meta.h"

namespace scout::cli {
namespace {

std::string elapsed_since(const std::optional<WallTime>& start, WallTime now) {
    return start ? age_text(std::max(now - *start, std::chrono::milliseconds{0})) : "";
}

std::string requested_by_text(const migration::RequestAnswer& request) {
    return fmt::format("{}{}{}", request.certain ? "" : "probably ", to_string(request.requester),
                       request.user.empty() ? "" : " (" + request.user + ")");
}

std::string vms_left_text(const cluster::DrainRow& row, bool all_vms) {
    if (all_vms) {
        return std::to_string(row.vms_left);
    }
    return row.vms_left == 0 ? "unknown" : fmt::format("at least {}", row.vms_left);
}

std::string drained_nodes_table(const ActivityReport& report, const TableStyle& style) {
    Table table({"NODE", "DRAIN", "VMS LEFT", "MIGRATING", "QUEUED"});
    for (const auto& row : report.activity.drains) {
        const bool is_empty = report.all_vms && row.vms_left == 0;
        table.add({{.text = row.node, .tone = Tone::strong},
                   {.text = fmt::format("{}", fmt::join(row.signs, ","))},
                   {.text = vms_left_text(row, report.all_vms),
                    .tone = is_empty ? Tone::good : Tone::doubtful},
                   {.text = std::to_string(row.migrating)},
                   {.text = std::to_string(row.queued)}});
    }
    return table.text(style);
}

std::string active_migrations_table(const ActivityReport& report, const TableStyle& style) {
    std::vector<std::string> headers{"VM", "SOURCE", "TARGET", "PHASE", "AGE", "REQUESTED BY"};
    if (style.wide) {
        headers.insert(headers.end(), {"MIGRATION", "MODE", "STATE"});
    }
    headers.emplace_back("PROGRESS");
    Table table(std::move(headers));
    for (const auto& row : report.activity.migrations) {
        std::vector<Cell> cells{
            {.text = row.vmi, .tone = Tone::strong},
            {.text = row.source},
            {.text = row.target},
            {.text = row.phase, .tone = row.state.empty() ? Tone::plain : Tone::doubtful},
            {.text = elapsed_since(row.created, report.at)},
            {.text = requested_by_text(row.request)}};
        if (style.wide) {
            cells.insert(cells.end(),
                         {{.text = row.name}, {.text = row.mode}, {.text = row.state}});
        }
        cells.push_back({.text = migration_progress_text(row, report.at)});
        table.add(std::move(cells));
    }
    return table.text(style);
}

/// The finished migrations that libvirt measured, the newest first.
std::vector<const cluster::MigrationRow*> measured_migrations(const ActivityReport& report) {
    std::vector<const cluster::MigrationRow*> rows;
    for (const auto& row : report.activity.finished) {
        if (row.stats) {
            rows.push_back(&row);
        }
    }
    std::ranges::stable_sort(rows, std::greater{}, &cluster::MigrationRow::created);
    return rows;
}

std::string measured_migrations_table(const ActivityReport& report, const TableStyle& style) {
    constexpr std::size_t max_rows = 5;
    auto rows = measured_migrations(report);
    if (rows.empty()) {
        return {};
    }
    const auto hidden = style.wide ? 0 : rows.size() - std::min(rows.size(), max_rows);
    rows.resize(rows.size() - hidden);
    Table table({"MIGRATED", "SOURCE", "TARGET", "AGE", "DOWNTIME", "SENT", "ITERATIONS"});
    for (const auto* row : rows) {
        const auto stats = row->stats.value_or(migration::MigrationStats{});
        const auto start = row->transfer_start ? row->transfer_start : row->created;
        const std::chrono::milliseconds took{stats.duration_ms};
        table.add({{.text = row->vmi, .tone = Tone::strong},
                   {.text = row->source},
                   {.text = row->target},
                   {.text = elapsed_since(start, report.at - took)},
                   {.text = stats.downtime_ms ? fmt::format("{} ms", *stats.downtime_ms) : ""},
                   {.text = byte_text(stats.memory_bytes + stats.disk_bytes)},
                   {.text = std::to_string(stats.iterations)}});
    }
    return "\n" + table.text(style) +
           (hidden == 0
                ? ""
                : prose(fmt::format("Use -o wide to see {} more.", hidden), style, 0, Tone::faint));
}

}  // namespace

std::string migration_progress_text(const cluster::MigrationRow& row, WallTime now) {
    std::string text;
    if (row.job) {
        text = job_text(*row.job);
    } else if (row.phase == "Running" && row.transfer_start) {
        text = "transferring for " + elapsed_since(row.transfer_start, now);
    }
    if (!row.waiting_for.empty()) {
        text += (text.empty() ? "waiting for " : "; waiting for ") + shortened(row.waiting_for);
    }
    return text;
}

boost::json::object migration_row_json(const cluster::MigrationRow& row) {
    boost::json::object object;
    object["migration"] = json_text(row.ns + "/" + row.name);
    object["vmi"] = json_text(row.vmi);
    object["source"] = json_text_or_null(row.source);
    object["target"] = json_text_or_null(row.target);
    object["phase"] = json_text_or_null(row.phase);
    object["mode"] = json_text_or_null(row.mode);
    object["created"] = json_rfc3339(row.created);
    object["transferStart"] = json_rfc3339(row.transfer_start);
    if (row.phase.empty() || kube::is_final_phase(row.phase)) {
        object["failure"] = json_text_or_null(shortened(row.failure));
        if (row.stats) {
            object["stats"] = cluster::stats_json(row.stats);
        }
        return object;
    }
    object["queued"] = row.queued;
    object["request"] = boost::json::object{{"by", json_text(to_string(row.request.requester))},
                                            {"user", json_text_or_null(row.request.user)},
                                            {"certain", row.request.certain}};
    object["state"] = json_text_or_null(row.state);
    object["waitingFor"] = json_text_or_null(shortened(row.waiting_for));
    object["job"] = job_json(row.job);
    return object;
}

boost::json::object drain_row_json(const cluster::DrainRow& row, bool all_vms) {
    return {{"node", json_text(row.node)}, {"signs", json_list(row.signs)},
            {"vmsLeft", row.vms_left},     {"migrating", row.migrating},
            {"queued", row.queued},        {"exact", all_vms}};
}

boost::json::value activity_json(const ActivityReport& report) {
    boost::json::array migrations;
    for (const auto& row : report.activity.migrations) {
        migrations.push_back(migration_row_json(row));
    }
    boost::json::array drains;
    for (const auto& row : report.activity.drains) {
        drains.push_back(drain_row_json(row, report.all_vms));
    }
    auto object = json_answer();
    object["time"] = json_text(rfc3339(report.at));
    object["migrations"] = std::move(migrations);
    object["drains"] = std::move(drains);
    boost::json::array measured;
    for (const auto* row : measured_migrations(report)) {
        measured.push_back(migration_row_json(*row));
    }
    if (!measured.empty()) {
        object["measured"] = std::move(measured);
    }
    boost::json::array moves;
    for (const auto& [vm, disks] : report.disk_moves) {
        moves.emplace_back(
            boost::json::object{{"vmi", json_text(vm)}, {"disks", json_disk_state(disks)}});
    }
    if (!moves.empty()) {
        object["diskMoves"] = std::move(moves);
    }
    return object;
}

std::string migration_row_text(const cluster::MigrationRow& row, WallTime now) {
    auto text =
        fmt::format("{} ({}): {}{}{}", row.vmi, row.name, row.phase.empty() ? "deleted" : row.phase,
                    row.source.empty() ? "" : " from " + row.source,
                    row.target.empty() ? "" : " to " + row.target);
    if (row.phase.empty() || kube::is_final_phase(row.phase)) {
        text += row.stats ? "; " + stats_text(*row.stats) : "";
        return row.failure.empty() ? text : text + ": " + row.failure;
    }
    const auto progress = migration_progress_text(row, now);
    return text + ", requested by " + requested_by_text(row.request) +
           (progress.empty() ? "" : "; " + progress);
}

std::string drain_row_text(const cluster::DrainRow& row, bool all_vms) {
    return fmt::format("node {} ({}): VMs left: {}, migrating: {}, queued: {}", row.node,
                       fmt::join(row.signs, ","), vms_left_text(row, all_vms), row.migrating,
                       row.queued);
}

std::string activity_headline(const ActivityReport& report) {
    const auto& rows = report.activity.migrations;
    if (rows.empty()) {
        return report.all_migrations
                   ? fmt::format("No migrations are running or queued{}.", report.scope)
                   : fmt::format("It is unknown whether migrations are running{}.", report.scope);
    }
    const auto queued = std::ranges::count(rows, true, &cluster::MigrationRow::queued);
    return fmt::format("{}{}{}: {} running, {} queued.", report.all_migrations ? "" : "At least ",
                       count_of(rows.size(), "migration"), report.scope, std::ssize(rows) - queued,
                       queued);
}

std::string activity_tables(const ActivityReport& report, const TableStyle& style) {
    const auto& activity = report.activity;
    if (!style.headers) {
        return activity.migrations.empty() ? "" : active_migrations_table(report, style);
    }
    auto text = prose(activity_headline(report), style, 0, Tone::strong);
    if (!activity.drains.empty()) {
        text += "\n" + drained_nodes_table(report, style);
    }
    if (!activity.migrations.empty()) {
        text += "\n" + active_migrations_table(report, style);
    }
    for (const auto& [vm, disks] : report.disk_moves) {
        text +=
            "\n" +
            prose(fmt::format("{} ({}): {}", vm, to_string(disks.cause), disk_text(disks)), style);
    }
    return text + measured_migrations_table(report, style);
}

}  // namespace scout::cli
