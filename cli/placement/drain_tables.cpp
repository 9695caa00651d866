// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/drain_tables.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "cli/output/prose.h"

namespace scout::cli {
namespace {

using DrainVerdict = rehearsal::Verdict;

/// Without -o wide, a list shows this many entries.
constexpr std::size_t most_drain_entries = 12;

Cell drain_result(DrainVerdict verdict) {
    const auto tone = verdict == DrainVerdict::blocks ? Tone::bad : Tone::doubtful;
    return {.text = std::string{to_string(verdict)},
            .tone = verdict == DrainVerdict::completes ? Tone::good : tone};
}

std::string drain_time(std::int64_t count) {
    return age_text(std::chrono::seconds{count});
}

std::string omitted_entries(std::size_t count, const TableStyle& style) {
    return count == 0 ? "" : prose(fmt::format("{} more; -o wide shows all", count), style, 2);
}

/// A heading and its formatted entries. Empty if there are no entries.
std::string drain_section(std::string_view heading, const std::vector<std::string>& entries,
                          const TableStyle& style) {
    if (entries.empty()) {
        return {};
    }
    const auto count = style.wide ? entries.size() : std::min(entries.size(), most_drain_entries);
    auto text = "\n" + prose(heading, style, 0, Tone::strong);
    for (std::size_t index = 0; index < count; ++index) {
        text += entries[index];
    }
    return text + omitted_entries(entries.size() - count, style);
}

std::vector<std::string> sentence_entries(std::vector<std::string> sentences,
                                          const TableStyle& style) {
    for (auto& sentence : sentences) {
        sentence = prose(sentence, style, 2);
    }
    return sentences;
}

/// One entry for the blockers of a step that share their node, reasons and fix.
std::vector<std::string> blocker_entries(const std::vector<rehearsal::Blocker>& blockers,
                                         const TableStyle& style) {
    std::map<std::tuple<std::size_t, std::string, std::vector<std::string>, std::string>,
             std::vector<std::string>>
        groups;
    for (const auto& each : blockers) {
        groups[{each.step, each.node, each.reasons, each.fix}].push_back(
            each.pod ? fmt::format("pod {}", *each.pod) : each.vmi);
    }
    std::vector<std::string> entries;
    entries.reserve(groups.size());
    for (const auto& [key, names] : groups) {
        const auto& [step, node, reasons, fix] = key;
        auto text =
            prose(fmt::format("{} on {}", some_names(names, style), node), style, 2, Tone::bad);
        for (const auto& reason : reasons) {
            text += prose(reason, style, 4);
        }
        if (!fix.empty()) {
            text += prose(fmt::format("Fix: {}", fix), style, 4);
        }
        entries.push_back(std::move(text));
    }
    return entries;
}

std::vector<std::string> shutdown_entries(const rehearsal::Rehearsal& answer,
                                          const TableStyle& style) {
    std::map<std::string, std::vector<std::string>> by_reason;
    for (const auto& each : answer.shutdowns) {
        by_reason[each.reason].push_back(each.vmi);
    }
    std::vector<std::string> sentences;
    sentences.reserve(by_reason.size());
    for (const auto& [reason, names] : by_reason) {
        sentences.push_back(fmt::format("{}: {}", some_names(names, style), reason));
    }
    return sentence_entries(std::move(sentences), style);
}

std::vector<std::string> warning_entries(const rehearsal::Rehearsal& answer,
                                         const TableStyle& style) {
    std::vector<std::string> sentences;
    sentences.reserve(answer.warnings.size());
    for (const auto& each : answer.warnings) {
        sentences.push_back(each.text);
    }
    return sentence_entries(std::move(sentences), style);
}

std::string order_section(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    if (!answer.proposed_order) {
        return {};
    }
    const auto& order = *answer.proposed_order;
    const auto heading =
        fmt::format("A better order ({}, {}, about {}):", to_string(order.verdict),
                    count_of(order.migrations, "migration"), drain_time(order.seconds));
    return drain_section(
        heading, {prose(some_names(order.nodes, style, most_drain_entries), style, 2)}, style);
}

std::string rehearsal_headline(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    std::size_t nodes = 0;
    std::size_t migrations = 0;
    for (const auto& step : answer.steps) {
        nodes += step.nodes.size();
        migrations += step.migrations.size();
    }
    const auto drain = fmt::format("drain of {}", count_of(nodes, "node"));
    if (answer.verdict == DrainVerdict::unknown) {
        return prose(fmt::format("It is unknown whether the {} completes", drain), style, 0,
                     Tone::doubtful);
    }
    if (answer.verdict == DrainVerdict::blocks) {
        const auto first = std::ranges::min_element(answer.blockers, {}, &rehearsal::Blocker::step);
        const auto place = first == answer.blockers.end()
                               ? ""
                               : fmt::format(" at step {}, on {}", first->step + 1, first->node);
        return prose(fmt::format("The {} blocks{}", drain, place), style, 0, Tone::bad);
    }
    std::string caveat = answer.warnings.empty() ? "" : ", but check the warnings first";
    if (!answer.shutdowns.empty()) {
        caveat = fmt::format(", but shuts down {}", count_of(answer.shutdowns.size(), "VM"));
    }
    return prose(fmt::format("The {} completes{}", drain, caveat), style, 0,
                 caveat.empty() ? Tone::good : Tone::doubtful) +
           prose(fmt::format("Plan: {} in about {}, without the time to upgrade the nodes",
                             count_of(migrations, "migration"), drain_time(answer.seconds)),
                 style);
}

template <class Move>
std::string target_names(const std::vector<Move>& moves, const TableStyle& style) {
    std::set<std::string> targets;
    for (const auto& move : moves) {
        targets.insert(move.target);
    }
    return some_names({targets.begin(), targets.end()}, style, 2);
}

std::vector<Cell> step_cells(std::size_t index, const rehearsal::Step& step,
                             const TableStyle& style) {
    return {{.text = std::to_string(index + 1)}, {.text = some_names(step.nodes, style, 2)},
            drain_result(step.verdict),          {.text = std::to_string(step.migrations.size())},
            {.text = drain_time(step.seconds)},  {.text = target_names(step.migrations, style)}};
}

std::vector<Cell> step_cells(std::size_t /*index*/, const rehearsal::NodeLoss& loss,
                             const TableStyle& style) {
    return {{.text = loss.node},
            drain_result(loss.verdict),
            {.text = std::to_string(loss.restarts.size())},
            {.text = target_names(loss.restarts, style)}};
}

/// The first steps, and the first of those that do not complete.
template <class Step>
std::string step_rows(Table table, const std::vector<Step>& steps, const TableStyle& style) {
    std::size_t omitted = 0;
    std::size_t failing = 0;
    for (std::size_t index = 0; index < steps.size(); ++index) {
        const bool notable =
            steps[index].verdict != DrainVerdict::completes && ++failing <= most_drain_entries;
        if (style.wide || !style.headers || notable || index < most_drain_entries) {
            table.add(step_cells(index, steps[index], style));
        } else {
            ++omitted;
        }
    }
    if (!style.headers) {
        return table.text(style);
    }
    return steps.empty() ? "" : "\n" + table.text(style) + omitted_entries(omitted, style);
}

std::string failover_headline(const rehearsal::Failover& answer, const TableStyle& style) {
    const auto node =
        answer.steps.size() == 1 ? "node " + answer.steps.front().node : "any one node";
    if (answer.verdict == DrainVerdict::completes) {
        return prose(fmt::format("If {} fails, its VMs can restart elsewhere", node), style, 0,
                     Tone::good);
    }
    if (answer.verdict == DrainVerdict::unknown) {
        return prose(fmt::format("It is unknown whether the VMs of {} can restart elsewhere", node),
                     style, 0, Tone::doubtful);
    }
    return prose(fmt::format("{} cannot restart elsewhere if {} node fails",
                             count_of(answer.blockers.size(), "VM"),
                             answer.blockers.size() == 1 ? "its" : "their"),
                 style, 0, Tone::bad);
}

}  // namespace

std::string rehearsal_table(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    auto rows = step_rows(Table({"STEP", "NODES", "RESULT", "MIGRATIONS", "DURATION", "TARGETS"}),
                          answer.steps, style);
    if (!style.headers) {
        return rows;
    }
    return rehearsal_headline(answer, style) +
           drain_section("Blockers:", blocker_entries(answer.blockers, style), style) +
           drain_section("VMs that would be shut down:", shutdown_entries(answer, style), style) +
           drain_section("Warnings:", warning_entries(answer, style), style) +
           drain_section("Not checked:", sentence_entries(answer.unknowns, style), style) +
           order_section(answer, style) + rows;
}

std::string rehearsal_table(const rehearsal::Failover& answer, const TableStyle& style) {
    auto rows =
        step_rows(Table({"LOST NODE", "RESULT", "RESTARTS", "TARGETS"}), answer.steps, style);
    if (!style.headers) {
        return rows;
    }
    return failover_headline(answer, style) +
           drain_section("Blockers:", blocker_entries(answer.blockers, style), style) +
           drain_section("Not checked:", sentence_entries(answer.unknowns, style), style) + rows;
}

}  // namespace scout::cli
