// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/migration_activity.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "cluster/diagnosis/cause_story.h"
#include "cluster/diagnosis/move_evidence.h"
#include "cluster/diagnosis/stuck_moves.h"
#include "cluster/diagnosis/watched_records.h"
#include "cluster/model/domain_records.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/objects.h"
#include "cluster/source/records.h"
#include "migration/diagnosis/stuck.h"

namespace scout::cluster {
namespace {

using NamespacedName = std::pair<std::string_view, std::string_view>;
/// The objects of each VM that has an unfinished migration. The diagnosis scans all the records
/// that it gets, so it gets only these.
using RecordsByVm = std::map<NamespacedName, Records>;

void add_related_events(const ActivityInput& input, RecordsByVm& vms) {
    std::map<NamespacedName, std::set<Records*>> owners;
    for (auto& [name, vm] : vms) {
        owners[name].insert(&vm);
        for (const auto& move : vm.moves) {
            owners[{name.first, move.meta.name}].insert(&vm);
        }
        for (const auto& pod : vm.launchers) {
            owners[{name.first, pod.meta.name}].insert(&vm);
        }
        for (const auto& node : vm.nodes) {
            owners[{{}, node.meta.name}].insert(&vm);
        }
    }
    for (const auto* event : input.events) {
        const auto ns = event->kind == "Node" ? std::string_view{} : event->space.view();
        if (const auto found = owners.find({ns, event->name.view()}); found != owners.end()) {
            for (auto* vm : found->second) {
                vm->events.push_back(*event);
            }
        }
    }
}

RecordsByVm records_by_vm(const ActivityInput& input) {
    RecordsByVm vms;
    for (const auto* move : input.migrations) {
        if (!move->is_final()) {
            vms.try_emplace({move->meta.space.view(), move->vmi_name.view()});
        }
    }
    for (const auto* move : input.migrations) {
        if (auto vm = vms.find({move->meta.space.view(), move->vmi_name.view()}); vm != vms.end()) {
            vm->second.moves.push_back(*move);
        }
    }
    std::map<std::string_view, Records*> by_uid;
    std::multimap<std::string_view, Records*> by_node;
    for (const auto* vmi : input.vmis) {
        if (auto vm = vms.find({vmi->meta.space.view(), vmi->meta.name}); vm != vms.end()) {
            vm->second.vmis.push_back(*vmi);
            by_uid.emplace(vmi->meta.uid, &vm->second);
            by_node.emplace(vmi->node.view(), &vm->second);
        }
    }
    for (const auto* pod : input.pods) {
        if (const auto vm = by_uid.find(pod->vmi_uid); vm != by_uid.end()) {
            vm->second->launchers.push_back(*pod);
        }
    }
    for (const auto* node : input.nodes) {
        for (auto [vm, end] = by_node.equal_range(node->meta.name); vm != end; ++vm) {
            vm->second->nodes.push_back(record_of(*node));
        }
    }
    add_related_events(input, vms);
    return vms;
}

/// The input of stuck_moves(), which counts migrations across VMs.
Records merged_records(const ActivityInput& input, const RecordsByVm& vms) {
    Records all;
    for (const auto* node : input.nodes) {
        all.nodes.push_back(record_of(*node));
    }
    for (const auto* kubevirt : input.kubevirts) {
        all.kubevirts.push_back(*kubevirt);
    }
    for (const auto* pod : input.pods) {
        if (pod->role == "virt-handler") {
            all.handlers.push_back(*pod);
        }
    }
    for (const auto& [name, vm] : vms) {
        std::ranges::copy(vm.vmis, std::back_inserter(all.vmis));
        std::ranges::copy(vm.moves, std::back_inserter(all.moves));
        std::ranges::copy(vm.launchers, std::back_inserter(all.launchers));
        std::ranges::copy_if(vm.events, std::back_inserter(all.events),
                             [](const kube::SeenEvent& event) { return event.kind != "Node"; });
    }
    return all;
}

MigrationRow basic_migration_row(const kube::MoveRecord& move, const kube::VmiRecord* vmi) {
    MigrationRow row;
    row.uid = move.meta.uid;
    row.ns = move.meta.space.str();
    row.name = move.meta.name;
    row.vmi = row.ns + "/" + move.vmi_name.str();
    row.source = node_left(move, vmi);
    row.phase = move.phase.empty() ? "Pending" : move.phase.str();
    row.queued =
        row.phase == "Pending" || row.phase == "WaitingForSync" || row.phase == "Synchronizing";
    row.created = move.creation;
    row.stats = row.phase == "Succeeded" ? recorded_stats(move.annotations) : std::nullopt;
    if (const auto* state = state_of_move(move, vmi)) {
        row.source = state->source_node.empty() ? row.source : state->source_node.str();
        row.target = state->target_node.str();
        row.mode = state->mode.str();
        row.transfer_start = state->start;
        row.failure = state->failure.str();
    }
    return row;
}

MigrationRow unfinished_migration_row(const kube::MoveRecord& move, const Records& vm) {
    const auto* vmi = vm.vmis.empty() ? nullptr : &vm.vmis.front();
    auto row = basic_migration_row(move, vmi);
    row.request = requester_of(vm, move, vmi);
    for (const auto& pod : vm.launchers) {
        if (row.target.empty() && !row.uid.empty() && pod.migration_uid == row.uid) {
            row.target = pod.node.str();
        }
    }
    return row;
}

void add_waiting_reasons(const Records& all, WallTime now, std::vector<MigrationRow>& rows) {
    const auto answers = stuck_moves(all, now);
    std::map<NamespacedName, const migration::StuckAnswer*> by_migration;
    for (const auto& answer : answers) {
        if (answer.state != migration::StuckState::being_moved) {
            by_migration.emplace(NamespacedName{answer.vmi, answer.move}, &answer);
        }
    }
    for (auto& row : rows) {
        if (const auto found = by_migration.find({row.vmi, row.name});
            found != by_migration.end()) {
            row.state = to_string(found->second->state);
            row.waiting_for = found->second->waiting_for;
        }
    }
}

std::vector<std::string> drain_signs(const kube::Node& node, const kube::KubeVirt* kubevirt) {
    const bool is_default = kubevirt == nullptr || kubevirt->migrations.node_drain_taint.empty();
    const auto key = is_default ? std::string_view{"kubevirt.io/drain"}
                                : kubevirt->migrations.node_drain_taint.view();
    std::vector<std::string> signs;
    // An upgrade keeps its record on the nodes that are done.
    if (node.unschedulable && node.annotations.contains("virt-scout.io/drain")) {
        signs.emplace_back("scoutctl");
    }
    if (node.unschedulable) {
        signs.emplace_back("cordoned");
    }
    if (std::ranges::any_of(node.taints, [key](const kube::Taint& taint) {
            return taint.key == key && taint.effect == "NoSchedule";
        })) {
        signs.emplace_back("taint");
    }
    return signs;
}

using DrainsByNode = std::map<std::string_view, DrainRow>;

DrainsByNode drained_nodes(const ActivityInput& input, const kube::KubeVirt* kubevirt) {
    DrainsByNode drains;
    for (const auto* node : input.nodes) {
        if (auto signs = drain_signs(*node, kubevirt); !signs.empty()) {
            drains[node->meta.name].signs = std::move(signs);
        }
    }
    for (const auto* vmi : input.vmis) {
        // A mark for another node is left over from a finished evacuation.
        if (!vmi->node.empty() && vmi->evacuation_node == vmi->node &&
            !kube::is_final_phase(vmi->phase.view())) {
            auto& signs = drains[vmi->node.view()].signs;
            if (signs.empty() || signs.back() != "evacuation") {
                signs.emplace_back("evacuation");
            }
        }
    }
    return drains;
}

std::vector<DrainRow> count_vms_left(DrainsByNode drains, const ActivityInput& input,
                                     const std::vector<MigrationRow>& migrations) {
    std::map<std::string_view, const MigrationRow*, std::less<>> by_vm;
    for (const auto& row : migrations) {
        by_vm.emplace(row.vmi, &row);
    }
    for (const auto* vmi : input.vmis) {
        const auto drain = drains.find(vmi->node.view());
        if (drain == drains.end() || kube::is_final_phase(vmi->phase.view())) {
            continue;
        }
        ++drain->second.vms_left;
        if (const auto row = by_vm.find(full_name(vmi->meta)); row != by_vm.end()) {
            ++(row->second->queued ? drain->second.queued : drain->second.migrating);
        }
    }
    std::vector<DrainRow> rows;
    rows.reserve(drains.size());
    for (auto& [node, drain] : drains) {
        drain.node = node;
        rows.push_back(std::move(drain));
    }
    return rows;
}

}  // namespace

MigrationActivity migration_activity(const ActivityInput& input, WallTime now) {
    MigrationActivity activity;
    const auto vms = records_by_vm(input);
    for (const auto* move : input.migrations) {
        if (move->is_final()) {
            activity.finished.push_back(basic_migration_row(*move, nullptr));
        } else {
            const auto& vm = vms.at({move->meta.space.view(), move->vmi_name.view()});
            activity.migrations.push_back(unfinished_migration_row(*move, vm));
        }
    }
    std::ranges::sort(activity.migrations, {}, [](const MigrationRow& row) {
        return std::tie(row.queued, row.created, row.vmi, row.name);
    });
    const auto all = merged_records(input, vms);
    add_waiting_reasons(all, now, activity.migrations);
    activity.drains = count_vms_left(drained_nodes(input, kubevirt_in_force(all.kubevirts)), input,
                                     activity.migrations);
    return activity;
}

}  // namespace scout::cluster
