// SPDX-License-Identifier: Apache-2.0
#include "drain/gates.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "cluster/platform/operators.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/open_moves.h"
#include "drain/stop_review.h"
#include "drain/storage_gates.h"
#include "rehearsal/procedure.h"

namespace scout::drain {
namespace {

Warnings wait_for(std::string text, std::vector<std::string> subjects = {}) {
    return {{.effect = Effect::waits, .subjects = std::move(subjects), .text = std::move(text)}};
}

std::string settle_text(const GateQuery& query) {
    return age_text(query.task.settings.settle);
}

Warnings check_loss(const GateQuery& query) {
    return query.vm_doubt.empty() ? Warnings{} : wait_for(query.vm_doubt);
}

Warnings check_empty_node(const GateQuery& query) {
    auto vms = vms_by_node(query.objects);
    for (const auto& vm : vms[query.node]) {
        if (!query.task.request.skip.contains(vm)) {
            return wait_for(fmt::format("{} is on node {}", vm, query.node), {vm});
        }
    }
    return {};
}

/// The run finishes the moves of its own drains once it holds their nodes. Another move counts only
/// where its VM has a launcher.
Warnings check_open_moves(const GateQuery& query) {
    Warnings out;
    for (const auto& [vm, move] : open_moves(query.objects)) {
        if ((move.source == query.node || move.target == query.node) &&
            (is_own_move(query.progress, vm, move)
                 ? query.point != Point::cordon
                 : vms_by_node(query.objects)[query.node].contains(vm))) {
            out.push_back({.effect = Effect::waits,
                           .subjects = {vm},
                           .text = fmt::format("{} has an open disk move. {}", vm,
                                               open_move_advice(vm, query.task.request.commands))});
        }
    }
    return out;
}

Warnings check_vm_data(const GateQuery& query) {
    const auto& guard = query.model.guard();
    const bool may_reboot =
        query.task.mode == Mode::upgrade && query.task.settings.reboot != Reboot::never;
    auto out = check_open_moves(query);
    for (const auto& vmi : query.objects.vmis) {
        if (vmi.node != query.node || !cluster::is_running(vmi)) {
            continue;
        }
        const auto name = cluster::full_name(vmi.meta);
        const bool is_skipped = query.task.request.skip.contains(name);
        if (is_skipped && may_reboot) {
            if (const auto review = review_stop(guard, query.task.request, name);
                !review.risks.empty()) {
                out.push_back(
                    {.effect = destroys_data(review.risks) ? Effect::blocks : Effect::warns,
                     .subjects = {name},
                     .text = fmt::format("a reboot kills the skipped VM {}. {}", name,
                                         risks_text(review.risks))});
            }
        } else if (!is_skipped && guard.disks_of(name).state == cluster::DiskState::copying &&
                   !open_move_of(query.objects, name)) {
            out.push_back(copy_objection(guard, name));
        }
    }
    return out;
}

Warnings check_bare_pods(const GateQuery& query) {
    Warnings out;
    for (const auto* pod : ordinary_pods(query.objects, query.node)) {
        if (pod->controller.empty() && !pod->pod.deleting &&
            cluster::comeback_of(*pod) == cluster::Comeback::unknown) {
            const auto name = cluster::full_name(pod->meta);
            out.push_back(
                {.effect = Effect::blocks,
                 .subjects = {name},
                 .text = fmt::format(
                     "pod {} has no controller, so nothing would replace it after its eviction",
                     name)});
        }
    }
    return out;
}

Warnings check_repeat(const GateQuery& query) {
    const auto& attempt = query.record().attempt;
    if (!attempt || query.is_starting) {
        return {};
    }
    const auto* node = query.object();
    if (node == nullptr || has_rebooted(*node, *attempt)) {
        return {
            {.effect = Effect::blocks,
             .subjects = {query.node},
             .text = fmt::format(
                 "the command for node {} failed, but {}. If the node is upgraded, add --upgraded "
                 "{} to go on without the command. To run the command again, add --waive {}",
                 query.node,
                 node == nullptr ? "the Node is gone" : "the node's boot ID has changed",
                 shell_word(query.node), repeat_gate)}};
    }
    // A command that was cut off may have begun a reboot that the Node does not show yet.
    constexpr int first_signal_code = 129;
    const bool may_reboot =
        is_ready(*node)
            ? attempt->exit_code.value_or(connection_lost) >= first_signal_code && !query.is_settled
            : true;
    if (!may_reboot || query.task.settings.reboot == Reboot::never) {
        return {};
    }
    return wait_for(fmt::format("the last command may have begun a reboot of node {}, which has "
                                "not yet stayed ready for {}",
                                query.node, settle_text(query)),
                    {query.node});
}

/// Whether the drain of another control-plane node goes before the query's.
bool has_precedence(const GateQuery& query, const kube::Node& other) {
    const auto& name = other.meta.name;
    const auto own = query.progress.records.find(name);
    const bool is_ours = query.step.contains(name);
    const auto stored = record_of(other);
    const auto record = is_ours ? own->second : stored.value_or(std::nullopt).value_or(Record{});
    if (!is_ours && (!record.is_open() || record.upgrade == query.task.upgrade)) {
        // Some clusters keep their control plane cordoned.
        return other.unschedulable &&
               (own == query.progress.records.end() || query.new_cordons.contains(name));
    }
    // Two runs can cordon their nodes at the same moment. The first name then goes first.
    const bool is_waiting = (is_ours || (record.holder && !record.upgrade.empty())) &&
                            record.phase < Phase::upgraded && !record.attempt && !record.command;
    return query.point == Point::cordon || !is_waiting ||
           (name < query.node && (query.is_starting || !query.record().attempt));
}

/// A kubelet is ready before the etcd member of its static pod has caught up.
bool is_ready_with_etcd(const cluster::Objects& objects, const kube::Node& node) {
    return is_ready(node) &&
           std::ranges::none_of(objects.scheduling->pods, [&node](const auto& each) {
               return !each.ready && each.controller == "Node" && each.pod.node == node.meta.name &&
                      each.meta.name == "etcd-" + node.meta.name;
           });
}

Warnings check_quorum(const GateQuery& query) {
    const auto* node = query.object();
    if (node == nullptr || !rehearsal::is_control_plane(*node)) {
        return {};
    }
    for (const auto& name : deleted_control_plane(query.objects)) {
        if (!query.progress.records.contains(name)) {
            return wait_for(fmt::format("control-plane node {} is being replaced", name), {name});
        }
    }
    std::size_t size = 1;
    for (const auto& other : query.objects.nodes) {
        if (&other == node || !rehearsal::is_control_plane(other)) {
            continue;
        }
        ++size;
        const auto& name = other.meta.name;
        const bool ready = is_ready_with_etcd(query.objects, other);
        if (!ready || (!query.returned.contains(name) && has_precedence(query, other))) {
            return wait_for(fmt::format("control-plane node {} is {}", name,
                                        ready             ? "being drained"
                                        : is_ready(other) ? "waiting for its etcd member"
                                                          : "not ready"),
                            {name});
        }
    }
    constexpr std::size_t min_size = 3;
    if (size >= min_size) {
        return {};
    }
    return {{.text = "the control plane has fewer than 3 nodes, so the API server can be "
                     "unavailable while one of them restarts"}};
}

Warnings check_nodes_down(const GateQuery& query) {
    const bool is_end = query.point == Point::succeed;
    std::vector<std::string> names;
    std::vector<std::string> reasons;
    bool is_down = false;
    for (const auto& [name, record] : query.progress.records) {
        const auto* node = find_named(query.objects.nodes, name);
        const auto lack = node == nullptr ? "" : lack_of(query.objects, query.task, *node, record);
        const bool is_busy =
            query.step.contains(name) &&
            (query.point == Point::cordon || record.command || record.phase == Phase::upgraded);
        if ((lack.empty() && !is_busy) || (name == query.node && record.disrupted)) {
            continue;
        }
        is_down = is_down || name == query.node;
        names.push_back(name);
        reasons.push_back(
            lack.empty() ? fmt::format("node {} is being upgraded", name)
                         : fmt::format("node {} is not ready, because it lacks {}", name, lack));
    }
    if (!is_down && names.size() < (is_end ? 1 : query.task.request.later_at_once)) {
        return {};
    }
    return wait_for(fmt::format("{}", fmt::join(reasons, ", and ")), std::move(names));
}

Warnings check_reboot(const GateQuery& query) {
    const auto* node = query.object();
    const auto& attempt = query.record().attempt;
    const auto reboot = query.task.settings.reboot;
    if (node == nullptr) {
        return query.is_settled
                   ? Warnings{}
                   : wait_for(fmt::format("node {} is gone, and counts as replaced after {}",
                                          query.node, settle_text(query)));
    }
    if (reboot == Reboot::never || (attempt && has_rebooted(*node, *attempt))) {
        return {};
    }
    // A record of 0.8.0 has no boot ID.
    if (reboot == Reboot::always && attempt) {
        return wait_for(
            fmt::format("node {} has not rebooted yet: its boot ID is unchanged", query.node));
    }
    return query.is_settled ? Warnings{}
                            : wait_for(fmt::format(
                                  "node {} has neither rebooted nor stayed ready for {} (--settle)",
                                  query.node, settle_text(query)));
}

Warnings lacking(const GateQuery& query, const std::string& lack) {
    return lack.empty() ? Warnings{} : wait_for(fmt::format("node {} lacks {}", query.node, lack));
}

Warnings check_node_ready(const GateQuery& query) {
    if (const auto* node = query.object()) {
        return lacking(query, missing_service(query.objects, *node,
                                              query.record().baseline.value_or(Baseline{})));
    }
    return replacement_of(query) != nullptr
               ? Warnings{}
               : wait_for(fmt::format(
                     "no new node with the role and the devices of node {} is ready", query.node));
}

Warnings check_devices(const GateQuery& query) {
    const auto* node = query.object();
    return lacking(query, node == nullptr
                              ? ""
                              : missing_device(query.objects, *node,
                                               query.record().baseline.value_or(Baseline{})));
}

bool in_any_run(const Task& /*task*/) {
    return true;
}
bool in_upgrade(const Task& task) {
    return task.mode == Mode::upgrade;
}
bool with_evictions(const Task& task) {
    return task.request.evicts_pods;
}

}  // namespace

const rehearsal::State& LazyModel::state() {
    if (state_ == nullptr) {
        model_ = std::make_unique<rehearsal::Model>(*objects_, rehearsal::Arrival::migration,
                                                    std::nullopt, nullptr);
        state_ = std::make_unique<rehearsal::State>(*model_);
    }
    return *state_;
}

const kube::Node* GateQuery::object() const {
    return find_named(objects.nodes, node);
}

// NOLINTNEXTLINE(readability-function-size): a table
const std::vector<Gate>& all_gates() {
    using enum Point;
    static const std::vector<Gate> gates{
        {empty_node_gate,
         "no VM is on the node",
         {report_drained, command},
         in_any_run,
         check_empty_node},
        {loss_gate,
         "no VM of the run has died or paused on an error",
         {cordon, report_drained, command, end_window, succeed},
         in_any_run,
         check_loss},
        {data_gate,
         "neither a migration nor the reboot puts a VM's disk at risk",
         {cordon, command},
         in_any_run,
         check_vm_data},
        {"bare-pods",
         "each pod to evict has a controller",
         {cordon, command},
         with_evictions,
         check_bare_pods},
        {repeat_gate,
         "no earlier command has rebooted the node",
         {command},
         in_upgrade,
         check_repeat},
        {"quorum",
         "all other control-plane nodes are in service",
         {cordon, command},
         in_upgrade,
         check_quorum},
        {"nodes-down",
         "nodes that are down leave room in --max-unavailable",
         {cordon, command, succeed},
         in_upgrade,
         check_nodes_down},
        {"longhorn",
         "Longhorn's volumes are rebuilt, and do not need the node",
         {cordon, command},
         in_upgrade,
         check_longhorn},
        {"ceph",
         "Ceph's OSDs and monitors are ready, and their budget allows a disruption",
         {cordon, command},
         in_upgrade,
         check_ceph},
        {"reboot",
         "the node has rebooted or settled after its command",
         {uncordon},
         in_upgrade,
         check_reboot},
        {"node-ready",
         "the node's kubelet and virt-handler are ready",
         {uncordon},
         in_upgrade,
         check_node_ready},
        {"devices",
         "the node offers the devices that it had",
         {uncordon},
         in_upgrade,
         check_devices},
    };
    return gates;
}

Warnings ask_gates(const GateQuery& query) {
    Warnings out;
    for (const auto& gate : all_gates()) {
        if (std::ranges::count(gate.points, query.point) == 0 || !gate.applies(query.task)) {
            continue;
        }
        for (auto& warning : gate.check(query)) {
            warning.code = gate.name;
            if (query.task.settings.waived.contains(gate.name)) {
                warning.effect = Effect::warns;
            }
            out.push_back(std::move(warning));
        }
    }
    return out;
}

/// Any migration of the VMI carries the disks.
Warning copy_objection(const cluster::Guard& guard, const std::string& vm) {
    return {
        .effect = guard.run_strategy_of(vm) == "Manual" ? Effect::warns : Effect::waits,
        .subjects = {vm},
        .text = fmt::format(
            "a migration of {} also copies its disks to new claims. If the guest ends meanwhile, "
            "KubeVirt starts it on a half-copied disk, unless its run strategy is Manual",
            vm)};
}

Warning repeat_objection(const GateQuery& query) {
    const auto all = query.record().attempt ? ask_gates(query) : Warnings{};
    const auto found = std::ranges::find(all, repeat_gate, &Warning::code);
    return found == all.end() ? Warning{} : *found;
}

std::string lack_of(const cluster::Objects& objects, const Task& task, const kube::Node& node,
                    const Record& record) {
    static const Baseline any;
    const auto& baseline =
        record.baseline && record.phase >= Phase::upgraded ? *record.baseline : any;
    const auto& waived = task.settings.waived;
    auto lack = missing_service(objects, node, waived.contains("node-ready") ? any : baseline);
    return !lack.empty() || waived.contains("devices") ? lack
                                                       : missing_device(objects, node, baseline);
}

const kube::Node* replacement_of(const GateQuery& query) {
    const auto& record = query.record();
    for (const auto& node : query.objects.nodes) {
        const auto& name = node.meta.name;
        if (!query.progress.records.contains(name) && !query.progress.others.contains(name) &&
            (rehearsal::is_control_plane(node) ||
             !record.baseline.value_or(Baseline{}).control_plane) &&
            lack_of(query.objects, query.task, node, record).empty()) {
            return &node;
        }
    }
    return nullptr;
}

}  // namespace scout::drain
