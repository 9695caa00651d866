// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/time_limit_text.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/output/cause_entries.h"
#include "cli/output/prose.h"
#include "cli/output/style.h"
#include "cli/output/text.h"
#include "rehearsal/plan/time_limits.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/time_text.h"

namespace scout::cli {
namespace {

std::string total_time_line(const rehearsal::Rehearsal& answer) {
    return fmt::format("Total time: about {}, with {} for each node's upgrade.",
                       rehearsal::estimate_text(answer.total_seconds),
                       rehearsal::exact_time_text(answer.steps.front().node_seconds));
}

std::string deadline_line(const rehearsal::Rehearsal& answer, std::int64_t deadline) {
    const auto longest = std::ranges::max_element(answer.steps, {}, &rehearsal::Step::seconds);
    const bool is_blocked =
        std::ranges::any_of(answer.blockers, [](const auto& each) { return !each.object; });
    const auto time = std::ranges::none_of(answer.steps, rehearsal::untimed_migration)
                          ? fmt::format("{} longest drain takes about {}.",
                                        is_blocked ? "Without the blockers, the" : "The",
                                        rehearsal::estimate_text(longest->seconds))
                          : "Some drains have no expected duration.";
    return fmt::format("Drain deadline: {}. {}", rehearsal::exact_time_text(deadline), time);
}

/// Why no number of windows is enough.
std::string no_window_text(const rehearsal::Rehearsal& answer) {
    for (const auto& step : answer.steps) {
        if (const auto* untimed = rehearsal::untimed_migration(step)) {
            return fmt::format(" The migration of {} from {} has no expected duration.",
                               untimed->vmi, untimed->source);
        }
    }
    return " A step is longer than the window.";
}

std::string windows_needed_text(const rehearsal::Rehearsal& answer,
                                const rehearsal::Window& window) {
    if (!window.windows) {
        return no_window_text(answer);
    }
    if (window.slow_windows == 1U) {
        return {};
    }
    return fmt::format(" All nodes need {}{}.", count_of(*window.windows, "window"),
                       window.slow_windows
                           ? fmt::format(", or {} at the slow end", *window.slow_windows)
                           : "; at the slow end, some step fits none");
}

std::string window_line(const rehearsal::Rehearsal& answer, const rehearsal::Window& window) {
    std::size_t nodes = 0;
    for (const auto& step : answer.steps) {
        nodes += step.nodes.size();
    }
    return fmt::format(
        "{} window of {} fits {} of {}, {} at the slow end of the range.{}{}",
        answer.blockers.empty() ? "A" : "Once nothing blocks, a",
        rehearsal::exact_time_text(window.seconds), window.nodes, count_of(nodes, "node"),
        window.slow_nodes == window.nodes ? "also" : fmt::format("or {}", window.slow_nodes),
        windows_needed_text(answer, window),
        answer.total_seconds == answer.seconds ? " Reboots are not counted; add --node-time." : "");
}

}  // namespace

std::string time_limits_text(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    std::string text;
    if (answer.total_seconds > answer.seconds) {
        text += prose(total_time_line(answer), style);
    }
    if (const auto deadline = answer.drain_deadline_seconds; deadline && !answer.steps.empty()) {
        text += prose(deadline_line(answer, *deadline), style);
    }
    if (const auto& window = answer.window) {
        text += prose(window_line(answer, *window), style);
    }
    return text;
}

std::vector<CauseEntry> overrun_entries(const rehearsal::Rehearsal& answer) {
    // In the order of Overrun::Kind.
    constexpr std::array labels{"Blocked (deadline)",     "Uncertain (deadline)",
                                "Not checked (deadline)", "Warning (deadline)",
                                "Note (deadline)",        "Warning (window)"};
    std::vector<CauseEntry> out;
    for (const auto& overrun : answer.overruns) {
        const bool blocks = overrun.kind == rehearsal::Overrun::Kind::blocks;
        CauseEntry entry{.label = labels.at(static_cast<std::size_t>(overrun.kind)),
                         .tone = blocks ? Tone::bad : Tone::doubtful,
                         .brief = count_of(overrun.nodes.size(), "node"),
                         .subjects = {},
                         .text = overrun.text,
                         .fix = overrun.fix};
        for (const auto& [node, time] : overrun.nodes) {
            entry.subjects.push_back(node);
            entry.cases.push_back({.subject = node,
                                   .text = overrun.text,
                                   .evidence = {time},
                                   .advice = {.fix = overrun.fix}});
        }
        out.push_back(std::move(entry));
    }
    return out;
}

}  // namespace scout::cli
