// SPDX-License-Identifier: Apache-2.0
#include "drain/plan_times.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "drain/plan.h"
#include "drain/progress.h"
#include "drain/task.h"
#include "drain/timing.h"
#include "rehearsal/time_text.h"
#include "rehearsal/window_fit.h"

namespace scout::drain {
namespace {

StepEstimate estimate_of(const Step& step, const Task& task, const Progress& progress) {
    return estimate_step(progress.timings, step.nodes.size(), std::chrono::seconds{step.seconds},
                         task.settings.node_time);
}

/// The deadline is another tool's, so it never stops a run.
void add_drain_deadline(std::chrono::seconds deadline, const Task& task, const Progress& progress,
                        Plan& plan) {
    Warning late{.code = "drain-deadline",
                 .text = fmt::format("the drains of these nodes are expected to exceed {}",
                                     rehearsal::exact_time_text(deadline.count())),
                 .lists_subjects = true};
    for (const auto& step : plan.steps) {
        if (estimate_of(step, task, progress).drain > deadline) {
            late.subjects.insert(late.subjects.end(), step.nodes.begin(), step.nodes.end());
        }
    }
    if (!late.subjects.empty()) {
        plan.warnings.push_back(std::move(late));
    }
    plan.notes.push_back(
        fmt::format("--drain-deadline only warns. This command moves the VMs itself, and gives up "
                    "after --timeout, which is {}",
                    rehearsal::exact_time_text(
                        std::chrono::ceil<std::chrono::seconds>(task.settings.timeout).count())));
}

void add_totals(const Task& task, const Progress& progress, Plan& plan) {
    std::chrono::seconds total{0};
    for (auto& step : plan.steps) {
        const auto estimate = estimate_of(step, task, progress);
        total += &step == &plan.steps.front() ? estimate.total()
                                              : estimate.total() + mean_wait(progress.timings);
        step.node_seconds = estimate.node.count();
        step.end_seconds = total.count();
    }
    plan.total_seconds = total.count();
    plan.measured_steps = progress.timings.size();
}

bool has_begun(const Step& step, const Progress& progress) {
    return std::ranges::any_of(
        step.nodes, [&progress](const auto& node) { return progress.records.at(node).is_open(); });
}

/// The next step keeps a run from starting, unless that run must return a node first.
void add_long_steps(std::int64_t length, const Task& task, const Progress& progress, Plan& plan) {
    Warning later{.code = std::string{window_too_short},
                  .text = "the steps of these nodes are longer than --window",
                  .lists_subjects = true};
    for (const auto& step : plan.steps) {
        const auto seconds = estimate_of(step, task, progress).total().count();
        if (seconds <= length || has_begun(step, progress)) {
            continue;
        }
        if (&step == &plan.steps.front() && progress.open_nodes().empty()) {
            plan.warnings.push_back(
                {.code = later.code,
                 .effect = Effect::blocks,
                 .subjects = step.nodes,
                 .text = fmt::format("the next step ({}) needs about {}, but --window is {}",
                                     fmt::join(step.nodes, ", "), rehearsal::estimate_text(seconds),
                                     rehearsal::exact_time_text(length))});
            plan.is_refused = true;
            return;
        }
        later.subjects.insert(later.subjects.end(), step.nodes.begin(), step.nodes.end());
    }
    if (!later.subjects.empty()) {
        plan.warnings.push_back(std::move(later));
    }
}

void add_window(std::int64_t length, const Task& task, const Progress& progress, Plan& plan) {
    std::vector<std::optional<std::int64_t>> durations;
    std::int64_t start = 0;
    for (const auto& step : plan.steps) {
        const auto own = estimate_of(step, task, progress).total().count();
        const auto end = step.end_seconds.value_or(0);
        const auto with_wait = end - std::exchange(start, end);
        if (own > length && !has_begun(step, progress)) {
            durations.emplace_back(own);
        } else {
            // A step that has begun is finished, and the first of a window has no wait.
            durations.emplace_back(std::min(with_wait, length));
        }
    }
    const auto fit = rehearsal::fit_window(durations, length);
    auto& window = plan.window.emplace(
        PlannedWindow{.seconds = length, .steps = fit.steps, .windows = fit.windows});
    for (std::size_t i = 0; i < fit.steps; ++i) {
        window.nodes += plan.steps[i].nodes.size();
    }
}

}  // namespace

void add_times(const Task& task, const Progress& progress, Plan& plan) {
    const auto& settings = task.settings;
    if (const auto& deadline = settings.drain_deadline) {
        add_drain_deadline(*deadline, task, progress, plan);
    }
    if (settings.node_time || !progress.timings.empty()) {
        add_totals(task, progress, plan);
    }
    if (const auto& window = settings.window) {
        add_window(window->count(), task, progress, plan);
        add_long_steps(window->count(), task, progress, plan);
    }
}

}  // namespace scout::drain
