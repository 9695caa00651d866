// SPDX-License-Identifier: Apache-2.0
#include "drain/run/summary.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/shell_word.h"
#include "cluster/model/disk_move_record.h"
#include "cluster/model/domain_records.h"
#include "cluster/model/find_vmi.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "drain/lookup.h"

namespace scout::drain {
namespace {

struct FateRow {
    Fate fate;
    std::string_view key;
    std::string_view title;
};

constexpr auto fate_rows = std::to_array<FateRow>({
    {Fate::moved, "moved", "moved"},
    {Fate::restarted, "restarted", "stopped and started again"},
    {Fate::ended, "ended", "stopped by others"},
    {Fate::skipped, "skipped", "skipped"},
    {Fate::left, "left", "not moved"},
    {Fate::stopped, "stopped", "stopped until the node is undrained"},
    {Fate::recovered, "recovered", "lost in an earlier run, and recovered"},
    {Fate::lost, "lost", "lost"},
});

std::map<std::string, Fate> final_fates(const RunState& run) {
    auto fates = run.fates;
    for (const auto& [node, record] : run.progress.records) {
        for (const auto& each : record.stopped) {
            fates[each.vm] = fates[each.vm] == Fate::lost ? Fate::lost : Fate::stopped;
        }
    }
    for (const auto& vmi : run.objects().vmis) {
        const auto node = run.progress.records.find(vmi.node.view());
        if (run.task.mode == Mode::undrain || node == run.progress.records.end()) {
            continue;
        }
        if (const auto name = cluster::full_name(vmi.meta); run.task.request.skip.contains(name)) {
            fates.try_emplace(name, Fate::skipped);
        } else if (cluster::is_running(vmi) && node->second.phase < Phase::upgraded &&
                   !run.is_window_over) {
            fates.try_emplace(name, Fate::left);
        }
    }
    return fates;
}

/// With those of earlier drains of these nodes.
Names old_claims(const RunState& run) {
    namespace stored = cluster::disk_move;
    auto out = run.old_claims;
    for (const auto& claim : run.objects().scheduling->claims) {
        if (run.task.request.disks.move &&
            claim.labels.find(stored::role_label) == stored::role_old &&
            run.progress.records.contains(
                claim.annotations.find(stored::drained_annotation).value_or(""))) {
            out.insert(cluster::full_name(claim.meta));
        }
    }
    return out;
}

void add_claims(const RunState& run, Event& out) {
    const auto old = old_claims(run);
    const auto& unused = run.unused_claims;
    if (run.task.request.disks.move || !old.empty() || !unused.empty()) {
        out.more["oldClaims"] = boost::json::array(old.begin(), old.end());
        out.more["unusedClaims"] = boost::json::array(unused.begin(), unused.end());
    }
    if (!old.empty()) {
        out.text += fmt::format("\nthese old claims are kept: {}", fmt::join(old, ", "));
    }
    if (!unused.empty()) {
        out.text += fmt::format("\nthese new claims are unused: {}", fmt::join(unused, ", "));
    }
    if (!old.empty() || !unused.empty()) {
        out.text += "\n'scoutctl check' prints the commands that delete them";
    }
}

/// The last migration of each VM that was moved. The longest downtime comes first.
void add_migration_stats(const RunState& run, Event& out) {
    constexpr std::size_t max_lines = 10;
    std::vector<std::pair<std::string, migration::MigrationStats>> rows;
    for (const auto& move : run.objects().migrations) {
        const auto vm = fmt::format("{}/{}", move.meta.space.view(), move.vmi_name.view());
        const auto fate = run.fates.find(vm);
        const auto stats = cluster::recorded_stats(move.annotations);
        if (!stats || fate == run.fates.end() || fate->second != Fate::moved) {
            continue;
        }
        const auto* vmi = find_named(run.objects().vmis, vm);
        if (vmi != nullptr && vmi->migration && vmi->migration->uid == move.meta.uid &&
            !vmi->migration->failed) {
            rows.emplace_back(vm, *stats);
        }
    }
    std::ranges::stable_sort(rows, std::greater{},
                             [](const auto& row) { return row.second.downtime_ms; });
    boost::json::array list;
    for (const auto& [vm, stats] : rows) {
        if (list.size() < max_lines) {
            out.text += fmt::format("\n{} migrated with {}", vm, stats_text(stats));
        }
        list.emplace_back(boost::json::object{{"vmi", vm}, {"stats", cluster::stats_json(stats)}});
    }
    if (rows.size() > max_lines) {
        out.text += fmt::format("\n'scoutctl migrations -A -o wide' shows {} more",
                                rows.size() - max_lines);
    }
    if (!rows.empty()) {
        out.more["measured"] = std::move(list);
    }
}

}  // namespace

Event summary_of(const RunState& run) {
    constexpr std::size_t max_names = 20;
    const auto fates = final_fates(run);
    Event out{.event = "summary"};
    std::vector<std::string> lines;
    for (const auto& row : fate_rows) {
        std::vector<std::string> names;
        for (const auto& [vm, fate] : fates) {
            if (fate == row.fate) {
                names.push_back(vm);
            }
        }
        out.more[row.key] = boost::json::array(names.begin(), names.end());
        const bool is_counted =
            names.size() > max_names && (row.fate == Fate::moved || row.fate == Fate::left);
        if (!names.empty()) {
            lines.push_back(
                fmt::format("{} VM{} {}", names.size(), names.size() == 1 ? "" : "s", row.title) +
                (is_counted ? "" : fmt::format(": {}", fmt::join(names, ", "))));
        }
    }
    out.text = lines.empty() ? "no VM was affected" : fmt::format("{}", fmt::join(lines, "\n"));
    add_migration_stats(run, out);
    add_claims(run, out);
    return out;
}

std::string success_text(const RunState& run) {
    const auto& task = run.task;
    if (task.mode != Mode::drain) {
        return task.mode == Mode::upgrade ? "all nodes are upgraded"
               : task.nodes.empty()       ? "nothing was changed"
                                          : "the drain is undone";
    }
    if (task.request.evicts_pods) {
        return "the drain is complete";
    }
    std::string nodes;
    for (const auto& node : task.nodes) {
        nodes += " " + shell_word(node);
    }
    // An eviction would migrate a skipped VM or shut it down, and take its hotplugged disks.
    const auto* pods = task.request.skip.empty()
                           ? ""
                           : " --pod-selector 'kubevirt.io notin (virt-launcher,hotplug-disk)'";
    return fmt::format(
        "to evict the other pods, which lose their emptyDir volumes, add --evict-pods or run: {}",
        task.request.commands.kubectl("drain" + nodes +
                                      " --ignore-daemonsets --delete-emptydir-data" + pods));
}

}  // namespace scout::drain
