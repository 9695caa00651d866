// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/window_checks.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <variant>

#include "drain/operations.h"
#include "tests/drain/world.h"

namespace scout::drain::simulation {

void WindowChecks::begin_run() {
    end_ =
        world_->now + static_cast<int>(settings_->window.value_or(std::chrono::seconds{0}).count());
    estimates_.clear();
    first_command_.reset();
    report_->runs.emplace_back();
}

void WindowChecks::note_step_time() {
    longest_upgrade_ =
        std::max(longest_upgrade_, last_return_ - first_command_.value_or(last_return_));
    first_command_.reset();
}

void WindowChecks::read_step(const Event& event) {
    note_step_time();
    const auto seconds = event.more.at("seconds").to_number<int>();
    const int min_seconds = ++steps_ <= 3 ? world_->scenario.node_time : 0;
    if (seconds < std::max(longest_upgrade_, min_seconds)) {
        world_->harm("estimate-too-short", event.text);
    }
    if (world_->now + seconds > end_) {
        world_->harm("step-past-window", event.text);
    }
    for (const auto& node : event.more.at("nodes").as_array()) {
        estimates_[std::string{node.as_string()}] = seconds;
    }
    report_->runs.back().estimates.push_back(seconds);
    is_delayed_ = false;
}

void WindowChecks::read(const Event& event) {
    if (event.event == "step") {
        read_step(event);
    } else if (event.event == "exec" && estimates_.contains(event.node)) {
        first_command_ = first_command_.value_or(world_->now);
    } else if (event.event == "ready") {
        last_return_ = world_->now;
        ++report_->runs.back().nodes;
    } else if (event.event == "window") {
        note_step_time();
        for (const auto& node : event.more.at("upgraded").as_array()) {
            upgraded_.emplace(node.as_string());
        }
    } else if (event.event == "finished" && event.more.contains("reason")) {
        report_->runs.back().reason = event.more.at("reason").as_string();
    }
}

void WindowChecks::check(const Operation& operation) {
    const auto* command = std::get_if<op::RunCommand>(&operation);
    if (command != nullptr && upgraded_.contains(command->node)) {
        world_->harm("node-repeated", command->node);
    }
    const auto* patch = std::get_if<op::PatchNode>(&operation);
    if (!settings_->window || patch == nullptr || patch->unschedulable != true ||
        world_->machines.at(patch->node).was_cordoned) {
        return;
    }
    const auto estimate = estimates_.find(patch->node);
    if (estimate == estimates_.end() || (!is_delayed_ && world_->now + estimate->second > end_)) {
        world_->harm("cordon-past-window", patch->node);
    }
}

void WindowChecks::check_end() {
    auto& run = report_->runs.back();
    run.seconds_left = end_ - world_->now;
    if (run.reason.empty()) {
        return;
    }
    for (const auto& [name, machine] : world_->machines) {
        if (machine.exists && (machine.cordoned || machine.is_restarting)) {
            world_->harm("cordoned-after-window", name);
        }
        if (machine.exists && !machine.has_joined &&
            machine.is_upgraded != upgraded_.contains(name)) {
            world_->harm("wrong-window-report", name);
        }
    }
    for (const auto& [name, guest] : world_->guests) {
        if (!guest.is_movable && !guest.is_skipped && guest.should_run &&
            (guest.strategy == "Halted" || (guest.strategy == "Manual" && guest.phase.empty()))) {
            world_->harm("stopped-after-window", name);
        }
    }
}

}  // namespace scout::drain::simulation
