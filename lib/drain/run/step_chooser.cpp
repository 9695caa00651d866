// SPDX-License-Identifier: Apache-2.0
#include "drain/run/step_chooser.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/stop_review.h"

namespace scout::drain {

Next StepChooser::next() {
    auto& request = run_->task.request;
    for (const auto& name : run_->nodes_in(Phase::waiting)) {
        if (find_named(run_->objects().nodes, name) == nullptr) {
            run_->note(name, fmt::format("node {} was deleted, and is skipped", name));
            // Another drain may have stopped VMs there.
            run_->record(name).returned = true;
            run_->record(name).phase = Phase::upgraded;
            next_step_.clear();
            return std::nullopt;
        }
    }
    set_remaining_nodes(run_->progress, run_->objects(), request);
    auto nodes = run_->now < retry_at_ ? std::vector<std::string>{} : choose();
    if (auto sync = nodes.empty() ? Next{} : run_->sync()) {
        return sync;
    }
    if (!nodes.empty() && next_step_.empty()) {
        reorder();
        nodes = choose();
    }
    if (nodes.empty() || (nodes != checked_ && !can_drain(nodes))) {
        checked_.clear();
        // The wait ends when even a node without VMs would not fit.
        return run_->ending || timer_->admit(1, {}) ? Decision{} : Next{};
    }
    checked_ = nodes;
    if (!timer_->admit(nodes.size(), forecast_)) {
        return std::nullopt;
    }
    for (const auto& node : nodes) {
        if (auto claim = store_->claim(node)) {
            return claim;
        }
    }
    open(nodes);
    return std::nullopt;
}

void StepChooser::reorder() {
    auto& request = run_->task.request;
    const auto plan = plan_drain(run_->objects(), request, run_->map);
    if (!plan) {
        run_->end(Ending::error, plan.error().message);
        return;
    }
    next_step_ = plan->steps.front().nodes;
    request.later.clear();
    for (const auto& step : plan->steps) {
        request.later.insert(request.later.end(), step.nodes.begin(), step.nodes.end());
        if (&step != &plan->steps.front() && !plan->is_settling) {
            report_blockers(step, false);
        }
    }
    set_remaining_nodes(run_->progress, run_->objects(), request);
}

/// The nodes of the next step that pass the gates together. Nodes that are down go last.
std::vector<std::string> StepChooser::choose() {
    const auto& request = run_->task.request;
    auto candidates = request.nodes;
    candidates.insert(candidates.end(), request.later.begin(), request.later.end());
    std::ranges::stable_partition(candidates, [this](const auto& name) {
        return is_ready(*find_named(run_->objects().nodes, name));
    });
    candidates.resize(std::min(candidates.size(), std::max<std::size_t>(next_step_.size(), 1)));
    std::vector<std::string> out;
    for (const auto& node : candidates) {
        auto query = drainer_->query(Point::cordon, node);
        query.step = {out.begin(), out.end()};
        const auto warnings = out.empty() ? drainer_->objections(query) : ask_gates(query);
        if (std::ranges::none_of(warnings, &Warning::holds)) {
            out.push_back(node);
        }
    }
    return out;
}

bool StepChooser::can_drain(const std::vector<std::string>& nodes) {
    auto request = run_->task.request;
    request.nodes = nodes;
    request.later_at_once = 0;
    const auto plan = plan_drain(run_->objects(), request, run_->map);
    if (!plan || !plan->steps.front().blocks()) {
        forecast_ = std::chrono::seconds{plan ? plan->seconds : 0};
        return plan.has_value();
    }
    const auto& step = plan->steps.front();
    const auto& vm = *std::ranges::find(step.vms, Action::unmovable, &PlannedVm::action);
    const auto since = blocked_at_.value_or(run_->now);
    blocked_at_ = since;
    if (is_transient(vm, run_->task.request) || run_->has_returning_node() ||
        (plan->is_settling && run_->now - since < settling_time)) {
        run_->waiting(
            {.node = vm.node,
             .vmi = vm.vmi,
             .text = fmt::format("waiting until {} can leave: {}", vm.vmi, why_left(vm))});
        retry_at_ = run_->now + std::chrono::seconds{3};
        next_step_.clear();
    } else {
        report_blockers(step, true);
        run_->end(Ending::stopped,
                  "a VM cannot leave the next node; run the same command to continue");
    }
    return false;
}

void StepChooser::report_blockers(const Step& step, bool is_next) {
    for (const auto& vm : step.vms) {
        if (vm.action == Action::unmovable) {
            run_->emit_once(
                {.event = is_next ? "left" : "note",
                 .node = vm.node,
                 .vmi = vm.vmi,
                 .text = fmt::format("the upgrade {} before node {}, which {} cannot leave: {}",
                                     is_next ? "stops" : "may stop", vm.node, vm.vmi, why_left(vm)),
                 .more = {{"cause", vm.cause}}});
        }
    }
}

void StepChooser::open(const std::vector<std::string>& nodes) {
    const auto& objects = run_->objects();
    timer_->begin(nodes, forecast_);
    for (const auto& node : nodes) {
        auto& record = run_->record(node);
        record.phase = Phase::draining;
        record.returned = false;
        if (!record.baseline) {
            record.baseline = baseline_of(objects, *find_named(objects.nodes, node));
        }
    }
    run_->progress.others.clear();
    for (const auto& node : objects.nodes) {
        if (!run_->progress.records.contains(node.meta.name)) {
            run_->progress.others.insert(node.meta.name);
        }
    }
    next_step_.clear();
    checked_.clear();
    blocked_at_.reset();
    run_->said.clear();
    run_->restart_timeout();
}

}  // namespace scout::drain
