// SPDX-License-Identifier: Apache-2.0
#include "drain/storage_gates.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/platform/longhorn_objects.h"
#include "cluster/platform/operators.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "rehearsal/limits/ceph_drain.h"
#include "rehearsal/limits/longhorn_drain.h"

namespace scout::drain {
namespace {

using rehearsal::VolumeNeed;

/// Storage that this step has disrupted cannot recover before the step's nodes are back. A pod
/// without a node may be from any of them.
bool is_disrupted(const GateQuery& query, std::string_view node) {
    const auto has_lost_pods = [&query, node](const std::string& name) {
        return (node.empty() || node == name) && query.progress.records.at(name).disrupted;
    };
    return has_lost_pods(query.node) || std::ranges::any_of(query.step, has_lost_pods);
}

Warnings unless_no_reboot(const GateQuery& query, Warnings warnings) {
    if (query.task.settings.reboot == Reboot::never) {
        for (auto& each : warnings) {
            each.effect = Effect::warns;
        }
    }
    return warnings;
}

std::vector<std::size_t> existing_indexes(const rehearsal::Model& model, const Names& names) {
    std::vector<std::size_t> out;
    for (const auto& name : names) {
        if (const auto index = model.node_index(name); index != rehearsal::no_node) {
            out.push_back(index);
        }
    }
    return out;
}

void add_rebuilds(const GateQuery& query, Warnings& out) {
    const auto& objects = *query.objects.scheduling;
    std::set<std::string_view> disrupted;
    std::set<std::string_view> rebuilding;
    for (const auto& replica : objects.longhorn_replicas) {
        if (replica.is_rebuilding()) {
            rebuilding.insert(replica.volume);
        } else if (!replica.is_healthy && !replica.node.empty() &&
                   is_disrupted(query, replica.node.view())) {
            disrupted.insert(replica.volume);
        }
    }
    for (const auto& volume : objects.longhorn_volumes) {
        const auto& name = volume.meta.name;
        if (!volume.node.empty() && !disrupted.contains(name) &&
            (volume.is_degraded || volume.is_faulted || rebuilding.contains(name))) {
            out.push_back(
                {.effect = Effect::waits,
                 .subjects = {name},
                 .text = fmt::format("Longhorn volume {} is {}", cluster::volume_title(volume),
                                     volume.is_faulted ? "faulted" : "degraded or rebuilding")});
        }
    }
}

void add_volume_needs(const GateQuery& query, Warnings& out) {
    const auto& state = query.model.state();
    const auto node = state.model().node_index(query.node);
    rehearsal::LonghornDrain longhorn(state);
    longhorn.begin_step(existing_indexes(state.model(), query.returned));
    longhorn.end_step();
    longhorn.begin_step(existing_indexes(state.model(), query.step));
    longhorn.begin_step({node});
    for (const auto& [need, volumes] : longhorn.needs(node)) {
        for (const auto& [title, text] : volumes) {
            if (need <= VolumeNeed::uncertain) {
                out.push_back(
                    {.effect = need == VolumeNeed::uncertain ? Effect::waits : Effect::blocks,
                     .subjects = {query.node},
                     .text = text});
            } else if (need == VolumeNeed::offline) {
                out.push_back(
                    {.subjects = {query.node},
                     .text = fmt::format("Longhorn volume {} is offline while node {} restarts",
                                         title, query.node)});
            } else if (need == VolumeNeed::copied && query.point == Point::command) {
                out.push_back(
                    {.effect = Effect::waits,
                     .subjects = {query.node},
                     .text = fmt::format("Longhorn has not moved volume {} off node {} yet", title,
                                         query.node)});
            }
        }
    }
}

/// Rook's rule for the node's OSDs, once those of the step's other nodes are down.
void add_osd_holds(const GateQuery& query, Warnings& out) {
    if (!query.objects.scheduling->knows_budgets) {
        out.push_back(
            {.effect = Effect::unknown,
             .text = "the PodDisruptionBudgets were not read, so Ceph's recovery is not awaited"});
    }
    const auto& state = query.model.state();
    const auto& model = state.model();
    rehearsal::CephDrain ceph(model);
    for (const auto other : existing_indexes(model, query.step)) {
        const auto& record = query.progress.records.at(model.node_name(other));
        if (query.point == Point::cordon || record.command || record.phase == Phase::upgraded) {
            for (const auto index : state.on(other)) {
                ceph.note_eviction(model.workloads()[index], other);
            }
        }
    }
    const auto node = model.node_index(query.node);
    for (const auto index : state.on(node)) {
        const auto& osd = model.workloads()[index];
        if (!cluster::is_osd(osd.pod->labels)) {
            continue;
        }
        static const cluster::DisruptionBudget open{.allowed = 1};
        const auto& budget =
            osd.budgets.empty() ? open : query.objects.scheduling->budgets[osd.budgets.front()];
        if (const auto hold = ceph.hold(osd, node, budget); !hold.reason.empty()) {
            out.push_back(
                {.effect = hold.is_certain ? Effect::blocks : Effect::waits,
                 .subjects = {query.node},
                 .text = fmt::format("Rook's budget would keep the OSDs of node {}, because {}",
                                     query.node, hold.reason)});
            return;
        }
    }
}

}  // namespace

Warnings check_longhorn(const GateQuery& query) {
    const auto& objects = *query.objects.scheduling;
    const auto is_manager = [](const cluster::ScheduledPod& each) {
        return each.pod.labels.find("longhorn.io/component") == "instance-manager";
    };
    Warnings out;
    const bool is_read = objects.knows_replicas &&
                         objects.longhorn_volumes.empty() == objects.longhorn_replicas.empty();
    if (!is_read &&
        (!objects.longhorn_volumes.empty() || std::ranges::any_of(objects.pods, is_manager))) {
        out.push_back(
            {.effect = Effect::unknown,
             .text =
                 "Longhorn's volumes and replicas were not read, so their rebuild is not awaited"});
    }
    add_rebuilds(query, out);
    if (!objects.longhorn_replicas.empty() && query.object() != nullptr) {
        add_volume_needs(query, out);
    }
    return unless_no_reboot(query, std::move(out));
}

Warnings check_ceph(const GateQuery& query) {
    const auto& objects = *query.objects.scheduling;
    bool disrupted = false;
    bool has_osd = false;
    Warnings out;
    for (const auto& each : objects.pods) {
        const bool is_osd = cluster::is_osd(each.pod.labels);
        if (each.final || !(is_osd || each.pod.labels.find("app") == "rook-ceph-mon")) {
            continue;
        }
        const auto& node = each.pod.node;
        has_osd = has_osd || (is_osd && node == query.node);
        if (!each.ready && is_disrupted(query, node)) {
            disrupted = disrupted || is_osd;
        } else if (!each.ready) {
            const auto name = cluster::full_name(each.meta);
            out.push_back({.effect = Effect::waits,
                           .subjects = {name},
                           .text = fmt::format("Ceph's pod {} is not ready", name)});
        }
    }
    for (const auto& budget : objects.budgets) {
        const auto* known = cluster::operator_budget(budget);
        if (!disrupted && known != nullptr && is_for_osds(known->relief) &&
            budget.allowed.value_or(0) <= 0) {
            const auto name = cluster::full_name(budget.meta);
            out.push_back({.effect = Effect::waits,
                           .subjects = {name},
                           .text = fmt::format("Rook's budget {} allows no disruption", name)});
        }
    }

    if (has_osd && query.object() != nullptr && !(disrupted && query.step.empty())) {
        add_osd_holds(query, out);
    }
    return unless_no_reboot(query, std::move(out));
}

}  // namespace scout::drain
