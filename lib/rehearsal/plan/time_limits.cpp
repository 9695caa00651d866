// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/time_limits.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/name_list.h"
#include "cluster/platform/platforms.h"
#include "cluster/policy/migration_numbers.h"
#include "rehearsal/durations.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/procedure.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"
#include "rehearsal/time_text.h"
#include "rehearsal/window_fit.h"

namespace scout::rehearsal {
namespace {

using OverrunKind = Overrun::Kind;

constexpr std::string_view deadline_retried_code = "deadline-retried";

void add_node_times(std::int64_t node_seconds, Rehearsal& result) {
    std::int64_t earlier = 0;
    for (auto& step : result.steps) {
        step.node_seconds = node_seconds;
        step.start_seconds += earlier;
        for (auto& each : step.migrations) {
            each.start_seconds += earlier;
        }
        earlier += node_seconds;
    }
    result.total_seconds = result.seconds + earlier;
}

/// The step's time if each migration that rests on assumed defaults is as fast as it can be.
std::int64_t evident_seconds(const cluster::MoveLimits& limits, const Step& step) {
    Step evident{.nodes = {}, .migrations = step.migrations, .pending_pods = {}};
    for (auto& each : evident.migrations) {
        if (each.seconds && each.basis == Basis::assumed) {
            each.seconds = each.range.min_seconds;
        }
    }
    set_times(limits, evident);
    return evident.seconds;
}

/// None if the step is within the deadline, also at the slow end of its range.
std::optional<OverrunKind> deadline_overrun(const cluster::DrainDeadline& deadline,
                                            const cluster::MoveLimits& limits, const Step& step) {
    if (deadline.is_retried) {
        return step.seconds > deadline.seconds ? std::optional{OverrunKind::retried} : std::nullopt;
    }
    if (evident_seconds(limits, step) > deadline.seconds) {
        return OverrunKind::blocks;
    }
    if (untimed_migration(step) != nullptr) {
        return OverrunKind::untimed;
    }
    if (step.seconds > deadline.seconds) {
        return OverrunKind::assumed;
    }
    const auto slow = step.range.max_seconds;
    return !slow || *slow > deadline.seconds ? std::optional{OverrunKind::possible} : std::nullopt;
}

std::string step_time_text(const Step& step) {
    if (const auto* untimed = untimed_migration(step)) {
        return fmt::format("The migration of {} has no expected duration.", untimed->vmi);
    }
    const auto slow = step.range.max_seconds;
    return fmt::format("Its drain takes about {} ({} {}).", estimate_text(step.seconds),
                       estimate_text(step.range.min_seconds),
                       slow ? "to " + estimate_text(*slow) : "or more");
}

/// The nodes of a step share the migration slots, so any that has a migration may be the last.
std::vector<std::string> migrating_nodes(const Step& step) {
    auto out = step.nodes;
    std::erase_if(out, [&step](const std::string& node) {
        return std::ranges::count(step.migrations, node, &Migration::source) == 0;
    });
    return out.empty() ? step.nodes : out;
}

std::string raise_deadline_fix(const cluster::DrainDeadline& deadline, const Rehearsal& result) {
    constexpr std::int64_t unit_minutes = 5;
    std::int64_t longest = deadline.seconds;
    for (const auto& step : result.steps) {
        longest = std::max({longest, step.seconds, step.range.max_seconds.value_or(0)});
    }
    return fmt::format(
        "raise {} to {}m{}, and give that as --drain-deadline; or empty each node with 'scoutctl "
        "drain' first",
        deadline.setting, ((longest / 60 / unit_minutes) + 1) * unit_minutes,
        result.range.max_seconds ? ", which covers the slow end of every drain" : " or more");
}

void describe_overrun(const cluster::DrainDeadline& deadline, const Rehearsal& result,
                      Overrun& out) {
    std::string_view claim = "The drain is expected to exceed";
    out.fix = raise_deadline_fix(deadline, result);
    if (out.kind == OverrunKind::assumed) {
        claim = "At assumed migration speeds, the drain exceeds";
        out.fix += "; to learn the real speed, migrate a typical VM";
    } else if (out.kind == OverrunKind::untimed) {
        claim = "A migration has no expected duration, so the drain may exceed";
        out.fix = "migrate or stop that VM before the upgrade";
    } else if (out.kind == OverrunKind::possible) {
        claim = "At the slow end of its range, the drain exceeds";
    } else if (out.kind == OverrunKind::retried) {
        out.fix = "nothing to do";
    }
    out.text = fmt::format("{} the deadline of {}. {}", claim, exact_time_text(deadline.seconds),
                           deadline.effect);
}

std::string overrun_text(const Overrun& overrun) {
    std::vector<std::string> names;
    names.reserve(overrun.nodes.size());
    for (const auto& [node, time] : overrun.nodes) {
        names.push_back(node);
    }
    return fmt::format("{}: {} Fix: {}", cluster::first_names(names, 3), overrun.text, overrun.fix);
}

void add_overrun_warning(std::string_view code, const Overrun& overrun, Rehearsal& result) {
    Warning warning{.code = std::string{code}, .subjects = {}, .text = overrun_text(overrun)};
    for (const auto& [node, time] : overrun.nodes) {
        warning.subjects.push_back("node/" + node);
    }
    result.warnings.push_back(std::move(warning));
}

void add_deadline_blockers(const Overrun& overrun, Rehearsal& result) {
    for (std::size_t i = 0; i < result.steps.size(); ++i) {
        for (const auto& node : result.steps[i].nodes) {
            if (const auto found = overrun.nodes.find(node); found != overrun.nodes.end()) {
                result.blockers.push_back({.vmi = {},
                                           .node = node,
                                           .reasons = {found->second, overrun.text},
                                           .fix = overrun.fix,
                                           .step = i,
                                           .cause = std::string{deadline_cause},
                                           .object = "node/" + node});
            }
        }
    }
}

Verdict overrun_verdict(OverrunKind kind) {
    if (kind == OverrunKind::assumed || kind == OverrunKind::untimed) {
        return Verdict::unknown;
    }
    return kind == OverrunKind::blocks ? Verdict::blocks : Verdict::completes;
}

void check_deadline(const cluster::DrainDeadline& deadline, const cluster::MoveLimits& limits,
                    Rehearsal& result) {
    result.drain_deadline_seconds = deadline.seconds;
    std::map<OverrunKind, Overrun> overruns;
    for (auto& step : result.steps) {
        step.exceeds_deadline =
            step.seconds > deadline.seconds || untimed_migration(step) != nullptr;
        if (const auto kind = deadline_overrun(deadline, limits, step)) {
            step.verdict = worse(step.verdict, overrun_verdict(*kind));
            result.verdict = worse(result.verdict, step.verdict);
            for (const auto& node : migrating_nodes(step)) {
                overruns[*kind].nodes[node] = step_time_text(step);
            }
        }
    }
    for (auto& [kind, overrun] : overruns) {
        overrun.kind = kind;
        describe_overrun(deadline, result, overrun);
        if (kind == OverrunKind::blocks) {
            add_deadline_blockers(overrun, result);
        } else if (overrun_verdict(kind) == Verdict::completes) {
            add_overrun_warning(
                kind == OverrunKind::retried ? deadline_retried_code : deadline_cause, overrun,
                result);
        }
        result.overruns.push_back(std::move(overrun));
    }
}

std::size_t nodes_of_first(const std::vector<Step>& steps, std::size_t count) {
    std::size_t nodes = 0;
    for (std::size_t i = 0; i < count; ++i) {
        nodes += steps[i].nodes.size();
    }
    return nodes;
}

Window fill_window(const std::vector<Step>& steps, std::int64_t seconds) {
    std::vector<std::optional<std::int64_t>> expected(steps.size());
    auto slow = expected;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const auto& step = steps[i];
        if (untimed_migration(step) == nullptr) {
            expected[i] = step.seconds + step.node_seconds;
        }
        if (const auto longest = step.range.max_seconds; longest && expected[i]) {
            slow[i] = std::max(*longest, step.seconds) + step.node_seconds;
        }
    }
    const auto fit = fit_window(expected, seconds);
    const auto slow_fit = fit_window(slow, seconds);
    return {.seconds = seconds,
            .steps = fit.steps,
            .nodes = nodes_of_first(steps, fit.steps),
            .windows = fit.windows,
            .slow_steps = slow_fit.steps,
            .slow_nodes = nodes_of_first(steps, slow_fit.steps),
            .slow_windows = slow_fit.windows};
}

void check_window(std::int64_t seconds, Rehearsal& result) {
    result.window = fill_window(result.steps, seconds);
    Overrun overrun{.kind = OverrunKind::window};
    std::int64_t longest = 0;
    for (const auto& step : result.steps) {
        if (const auto time = step.seconds + step.node_seconds; time > seconds) {
            longest = std::max(longest, time);
            for (const auto& node : step.nodes) {
                overrun.nodes[node] = fmt::format("Its step takes about {}.", estimate_text(time));
            }
        }
    }
    if (!overrun.nodes.empty()) {
        overrun.text =
            fmt::format("One step takes longer than the window of {}.", exact_time_text(seconds));
        overrun.fix = "plan a window of at least " + estimate_text(longest);
        add_overrun_warning(window_cause, overrun, result);
        result.overruns.push_back(std::move(overrun));
    }
}

}  // namespace

const Migration* untimed_migration(const Step& step) {
    const auto found =
        std::ranges::find_if(step.migrations, [](const auto& each) { return !each.seconds; });
    return found == step.migrations.end() ? nullptr : &*found;
}

void add_time_limits(const Procedure& procedure, const Choices& choices,
                     const cluster::MoveLimits& limits, Rehearsal& result) {
    add_node_times(choices.node_time.value_or(std::chrono::seconds{0}).count(), result);
    if (procedure.deadline.seconds > 0) {
        check_deadline(procedure.deadline, limits, result);
    }
    if (const auto window = choices.window) {
        check_window(window->count(), result);
    }
}

std::vector<std::string> unknown_overruns(const Rehearsal& rehearsal) {
    std::vector<std::string> out;
    for (const auto& overrun : rehearsal.overruns) {
        if (overrun_verdict(overrun.kind) == Verdict::unknown) {
            out.push_back(overrun_text(overrun));
        }
    }
    return out;
}

bool is_overrun(const Warning& warning) {
    return warning.code == deadline_cause || warning.code == deadline_retried_code ||
           warning.code == window_cause;
}

}  // namespace scout::rehearsal
