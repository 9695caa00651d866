// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/describe/description.h"
#include "kube/kubevirt/records.h"

namespace scout::cli {
namespace {

/// Kinds and names.
using HistoryObjects = std::set<std::pair<std::string_view, std::string_view>>;

HistoryEntry migration_entry(const kube::MoveRecord& migration) {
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
    return entry;
}

/// An empty `ns` matches any namespace.
void add_history_events(const cluster::Records& records, std::string_view ns,
                        const HistoryObjects& objects, std::vector<HistoryEntry>& out) {
    for (const auto& event : records.events) {
        if ((ns.empty() || event.space == ns) &&
            objects.contains({event.kind.view(), event.name.view()})) {
            out.push_back({.time = event.at,
                           .object = fmt::format("{}/{}", event.kind.view(), event.name.view()),
                           .reason = event.reason.str(),
                           .text = event.message.str(),
                           .warning = event.warning});
        }
    }
}

void add_vm_history(const cluster::Records& records, std::string_view vm,
                    std::vector<HistoryEntry>& out) {
    const auto ns = vm.substr(0, vm.find('/'));
    const auto name = vm.substr(vm.find('/') + 1);
    HistoryObjects objects{{"VirtualMachine", name}, {"VirtualMachineInstance", name}};
    for (const auto& pod : records.launchers) {
        if (pod.meta.space == ns && pod.vmi_name == name) {
            objects.emplace("Pod", pod.meta.name);
        }
    }
    for (const auto& migration : records.moves) {
        if (migration.meta.space == ns && migration.vmi_name == name) {
            objects.emplace("VirtualMachineInstanceMigration", migration.meta.name);
            out.push_back(migration_entry(migration));
        }
    }
    add_history_events(records, ns, objects, out);
}

void add_node_history(const cluster::Records& records, std::string_view node,
                      std::vector<HistoryEntry>& out) {
    for (const auto& migration : records.moves) {
        const auto& state = migration.state;
        if (state && (state->source_node == node || state->target_node == node)) {
            out.push_back(migration_entry(migration));
        }
    }
    add_history_events(records, {}, {{"Node", node}}, out);
}

}  // namespace

std::vector<HistoryEntry> history_of(const cluster::Records& records,
                                     const assess::Subject& subject) {
    std::vector<HistoryEntry> history;
    if (subject.kind == assess::Kind::node) {
        add_node_history(records, subject.name(), history);
    } else {
        add_vm_history(records, subject.name(), history);
    }
    std::ranges::stable_sort(history, std::greater{}, &HistoryEntry::time);
    return history;
}

}  // namespace scout::cli
