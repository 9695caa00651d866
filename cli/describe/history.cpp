// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/describe/description.h"
#include "cluster/model/domain_records.h"
#include "kube/kubevirt/records.h"

namespace scout::cli {
namespace {

HistoryEntry history_entry(const kube::MoveRecord& migration) {
    HistoryEntry entry{
        .time = migration.creation.value_or(WallTime{}),
        .object = "VirtualMachineInstanceMigration/" + migration.meta.name,
        .reason = migration.phase.empty() ? "Pending" : migration.phase.str(),
        .text = fmt::format("migration {} of {}", migration.meta.name, migration.vmi_name.view()),
        .warning = migration.phase == "Failed"};
    for (const auto& phase : migration.phases) {
        entry.time = std::max(entry.time, phase.at);
    }
    if (const auto& state = migration.state; state && !state->target_node.empty()) {
        entry.text +=
            fmt::format(" from {} to {}{}{}", state->source_node.view(), state->target_node.view(),
                        state->failure.empty() ? "" : ": ", state->failure.view());
    }
    if (const auto stats = cluster::recorded_stats(migration.annotations);
        stats && migration.phase == "Succeeded") {
        entry.text += ", " + stats_text(*stats);
    }
    return entry;
}

HistoryEntry history_entry(const kube::SeenEvent& event) {
    return {.time = event.at,
            .object = fmt::format("{}/{}", event.kind.view(), event.name.view()),
            .reason = event.reason.str(),
            .text = event.message.str(),
            .warning = event.warning,
            .by_libvirt = cluster::guest_event(event).has_value()};
}

std::vector<HistoryEntry> node_history(const cluster::Records& records, std::string_view node) {
    std::vector<HistoryEntry> out;
    for (const auto& migration : records.moves) {
        const auto& state = migration.state;
        if (state && (state->source_node == node || state->target_node == node)) {
            out.push_back(history_entry(migration));
        }
    }
    for (const auto& event : records.events) {
        if (event.kind == "Node" && event.name == node) {
            out.push_back(history_entry(event));
        }
    }
    std::ranges::stable_sort(out, std::greater{}, &HistoryEntry::time);
    return out;
}

}  // namespace

VmHistories vm_histories(const cluster::Records& records, const cluster::VmSelector& selects) {
    constexpr std::string_view migration_kind = "VirtualMachineInstanceMigration";
    VmHistories out;
    const auto add = [&out, &selects](std::string_view ns, std::string_view name,
                                      const auto& record) {
        if (const auto vm = fmt::format("{}/{}", ns, name); selects(vm)) {
            out[vm].push_back(history_entry(record));
        }
    };
    // The VMI of a pod or a migration, by kind, namespace and name.
    std::map<std::array<std::string_view, 3>, std::string_view> owners;
    for (const auto& pod : records.launchers) {
        owners[{"Pod", pod.meta.space.view(), pod.meta.name}] = pod.vmi_name;
    }
    for (const auto& migration : records.moves) {
        const auto ns = migration.meta.space.view();
        owners[{migration_kind, ns, migration.meta.name}] = migration.vmi_name.view();
        add(ns, migration.vmi_name.view(), migration);
    }
    for (const auto& event : records.events) {
        const auto ns = event.space.view();
        const auto owner = owners.find({event.kind.view(), ns, event.name.view()});
        if (owner != owners.end()) {
            add(ns, owner->second, event);
        } else if (event.kind == "VirtualMachine" || event.kind == "VirtualMachineInstance") {
            add(ns, event.name.view(), event);
        }
    }
    for (auto& [vm, entries] : out) {
        std::ranges::stable_sort(entries, std::greater{}, &HistoryEntry::time);
    }
    return out;
}

std::vector<HistoryEntry> history_of(const cluster::Records& records,
                                     const assess::Subject& subject) {
    if (subject.kind == assess::Kind::node) {
        return node_history(records, subject.name());
    }
    auto found = vm_histories(records, [&subject](auto vm) { return vm == subject.name(); });
    return std::move(found[std::string{subject.name()}]);
}

std::vector<HistoryEntry> brief_history(const std::vector<HistoryEntry>& history) {
    constexpr std::ptrdiff_t max_entries = 5;
    std::vector<HistoryEntry> out;
    for (const auto& entry : history) {
        const auto key = entry.by_libvirt ? &HistoryEntry::text : &HistoryEntry::reason;
        if (std::ranges::count(out, entry.by_libvirt, &HistoryEntry::by_libvirt) < max_entries &&
            std::ranges::count(out, entry.*key, key) == 0) {
            out.push_back(entry);
        }
    }
    return out;
}

}  // namespace scout::cli
