// SPDX-License-Identifier: Apache-2.0
#include "drain/run/step_timer.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "drain/plan_times.h"
#include "drain/record.h"
#include "drain/run/run_state.h"
#include "drain/timing.h"
#include "rehearsal/time_text.h"

namespace scout::drain {
namespace {

std::int64_t seconds_between(SteadyTime from, SteadyTime to) {
    return std::chrono::ceil<std::chrono::seconds>(to - from).count();
}

/// Rounded down.
std::string time_left_text(std::chrono::seconds left) {
    const auto seconds = std::max<std::int64_t>(left.count(), 0);
    return rehearsal::exact_time_text(seconds < 120 ? seconds : seconds / 60 * 60);
}

std::string node_list(const std::vector<std::string>& nodes) {
    return nodes.empty() ? "none" : fmt::format("{}", fmt::join(nodes, ", "));
}

}  // namespace

/// The steady clock stops while a laptop sleeps, and the wall clock can be set back.
std::chrono::seconds StepTimer::time_left() const {
    using std::chrono::ceil;
    using std::chrono::seconds;
    const auto& settings = run_->task.settings;
    const auto used = std::max(ceil<seconds>(run_->now - settings.started),
                               ceil<seconds>(run_->wall - settings.started_wall));
    return settings.window.value_or(seconds{0}) - used;
}

bool StepTimer::admit(std::size_t nodes, std::chrono::seconds forecast) {
    const auto& settings = run_->task.settings;
    const auto needed =
        estimate_step(run_->progress.timings, nodes, forecast, settings.node_time).total();
    if (!settings.window || needed <= time_left()) {
        return true;
    }
    run_->is_window_over = true;
    shortfall_ = fmt::format("the next step needs {} or more, and the window has {} left",
                             rehearsal::estimate_text(needed.count()), time_left_text(time_left()));
    return false;
}

void StepTimer::begin(const std::vector<std::string>& nodes, std::chrono::seconds forecast) {
    step_ = OpenStep{.nodes = nodes, .forecast = forecast, .begun_at = run_->now};
    const auto& settings = run_->task.settings;
    if (!settings.window) {
        return;
    }
    const auto needed =
        estimate_step(run_->progress.timings, nodes.size(), forecast, settings.node_time).total();
    run_->emit({.event = "step",
                .text = fmt::format("the next step ({}) needs about {}, and the window has {} left",
                                    node_list(nodes), rehearsal::estimate_text(needed.count()),
                                    time_left_text(time_left())),
                .more = {{"nodes", boost::json::array(nodes.begin(), nodes.end())},
                         {"seconds", needed.count()},
                         {"secondsLeft", time_left().count()}}});
}

void StepTimer::measure() {
    const bool is_open = !run_->progress.open_nodes().empty();
    has_worked_ = has_worked_ || is_open;
    if (!step_) {
        return;
    }
    auto& step = *step_;
    if (!step.drained_at && run_->nodes_in(Phase::draining).empty()) {
        step.drained_at = run_->now;
    }
    if (is_open) {
        return;
    }
    // A node that was deleted before its command says nothing about the time of an upgrade.
    if (std::ranges::any_of(step.nodes, [this](const auto& node) {
            return run_->record(node).attempt.has_value();
        })) {
        const auto drained_at = step.drained_at.value_or(run_->now);
        Timing timing{.nodes = static_cast<std::int64_t>(step.nodes.size()),
                      .forecast_seconds = step.forecast.count(),
                      .drain_seconds = seconds_between(step.begun_at, drained_at),
                      .node_seconds = seconds_between(drained_at, run_->now)};
        if (ended_at_) {
            timing.wait_seconds = seconds_between(*ended_at_, step.begun_at);
        }
        add_timing(run_->progress.timings, timing);
    }
    ended_at_ = run_->now;
    step_.reset();
}

void StepTimer::end_run() {
    const auto done = run_->nodes_in(Phase::done);
    const auto pending = run_->nodes_in(Phase::waiting);
    for (const auto& node : pending) {
        if (run_->record(node).cordoned) {
            run_->note(node, fmt::format("node {} stays as another drain has left it. To return it "
                                         "to service before its upgrade, undrain it",
                                         node));
        }
    }
    run_->emit({.event = "window",
                .text = fmt::format("{}. Upgraded: {}. Still to do: {}", shortfall_,
                                    node_list(done), node_list(pending)),
                .more = {{"upgraded", boost::json::array(done.begin(), done.end())},
                         {"pending", boost::json::array(pending.begin(), pending.end())}}});
    if (has_worked_) {
        run_->end(Ending::interrupted,
                  fmt::format("the window has ended with {} of {} nodes upgraded; run the same "
                              "command in the next window to continue",
                              done.size(), done.size() + pending.size()),
                  "window-ended");
    } else {
        run_->end(Ending::stopped,
                  fmt::format("no node was upgraded, because none fitted into the window{}{}",
                              run_->awaited.empty() ? "" : " after ", run_->awaited),
                  window_too_short);
    }
}

}  // namespace scout::drain
