// SPDX-License-Identifier: Apache-2.0
#include "drain/run/node_drainer.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "drain/node_status.h"

namespace scout::drain {

void NodeDrainer::observe() {
    const auto& objects = run_->objects();
    if (seen_ != run_->cluster) {
        model_ = std::make_unique<LazyModel>(objects);
        seen_ = run_->cluster;
        for (const auto& node : objects.nodes) {
            if (!node.unschedulable) {
                were_schedulable_.insert(node.meta.name);
            }
        }
    }
    for (const auto& name : run_->progress.open_nodes()) {
        const auto& record = run_->record(name);
        const auto* node = find_named(objects.nodes, name);
        const bool exists = node != nullptr;
        auto& steady = steady_since_.try_emplace(name, exists, run_->now).first->second;
        if (steady.first != exists || record.command || (exists && !is_ready(*node))) {
            steady = {exists, run_->now};
        }
        for (const auto& vmi : objects.vmis) {
            if (record.returned || vmi.node != name || !cluster::is_running(vmi)) {
                continue;
            }
            if (const auto vm = cluster::full_name(vmi.meta);
                run_->task.request.skip.contains(vm)) {
                run_->fates[vm] = Fate::skipped;
            } else {
                losses_->watch(name, vmi);
            }
        }
    }
}

GateQuery NodeDrainer::query(Point point, const std::string& node) {
    const auto open = run_->progress.open_nodes();
    const auto steady = steady_since_.find(node);
    GateQuery out{.objects = run_->objects(),
                  .model = *model_,
                  .task = run_->task,
                  .progress = run_->progress,
                  .point = point,
                  .node = node,
                  .step = {open.begin(), open.end()},
                  .is_settled = steady != steady_since_.end() &&
                                run_->now - steady->second.second >= run_->task.settings.settle,
                  .vm_doubt = losses_->doubt()};
    out.step.erase(node);
    for (const auto& each : out.objects.nodes) {
        if (each.unschedulable && were_schedulable_.contains(each.meta.name)) {
            out.new_cordons.insert(each.meta.name);
        }
    }
    return out;
}

Warnings NodeDrainer::objections(const GateQuery& query) {
    constexpr std::size_t max_reported = 3;
    Warnings out;
    for (auto& each : ask_gates(query)) {
        if (!each.holds()) {
            if (query.point != Point::cordon && each.code != loss_gate) {
                run_->note(query.node, "warning: " + each.text);
            }
            continue;
        }
        if (out.size() < max_reported) {
            run_->waiting({.node = query.node,
                           .text = fmt::format("waiting at the gate {}: {}", each.code, each.text),
                           .more = {{"gate", each.code}}});
            run_->awaited += each.code == empty_node_gate
                                 ? ""
                                 : fmt::format(" (--waive {} accepts the risk)", each.code);
        }
        out.push_back(std::move(each));
    }
    return out;
}

Next NodeDrainer::pass(const GateQuery& query) {
    const auto held = objections(query);
    if (std::ranges::count(held, empty_node_gate, &Warning::code) > 0) {
        run_->record(query.node).phase = Phase::draining;
        mover_.reset();
    }
    return held.empty() ? run_->sync() : Decision{};
}

Next NodeDrainer::move_vms() {
    auto nodes = run_->nodes_in(Phase::draining);
    std::erase_if(nodes, [this](const auto& name) {
        return find_named(run_->objects().nodes, name) == nullptr;
    });
    if (nodes.empty()) {
        mover_.reset();
        return std::nullopt;
    }
    if (mover_ == nullptr || mover_->nodes() != nodes) {
        mover_ = std::make_unique<Mover>(*run_, *losses_, *disks_, nodes);
    }
    if (auto decision = mover_->next()) {
        return decision;
    }
    if (is_moving_disks()) {  // An earlier Mover has begun that move.
        return Decision{};
    }
    if (mover_->done() < mover_->size()) {
        run_->end(Ending::stopped, "a VM cannot leave its node; run the same command to continue");
        return Decision{};
    }
    for (const auto& node : nodes) {
        if (auto decision = pass(query(Point::report_drained, node))) {
            return decision;
        }
    }
    mover_.reset();
    for (const auto& node : nodes) {
        run_->record(node).phase = Phase::drained;
        run_->record(node).disk_moves.clear();
        run_->emit({.event = "drained",
                    .node = node,
                    .text = fmt::format(
                        "no VM runs on node {}{}", node,
                        run_->task.request.skip.empty() ? "" : ", apart from skipped ones")});
    }
    return std::nullopt;
}

/// A VM that no longer fits stays where it is, and that is no failure.
Next NodeDrainer::move_back(const std::string& node) {
    if (mover_ == nullptr) {
        mover_ = std::make_unique<Mover>(*run_, *losses_, *disks_, std::vector{node});
        run_->restart_timeout();
    }
    auto decision = mover_->next();
    if (!decision) {
        std::exchange(mover_, nullptr)->report_left();
    }
    return decision;
}

Next NodeDrainer::evict_pods(const std::string& node) {
    if (!run_->task.request.evicts_pods) {
        return std::nullopt;
    }
    if (auto decision = evictors_.contains(node) ? Next{} : pass(query(Point::command, node))) {
        return decision;
    }
    return evictors_.try_emplace(node, *run_, node).first->second.next();
}

}  // namespace scout::drain
