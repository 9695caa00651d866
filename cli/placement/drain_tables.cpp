// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/drain_tables.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <numeric>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/byte_text.h"
#include "cli/output/cause_entries.h"
#include "cli/output/prose.h"
#include "cli/placement/forecast_text.h"
#include "cli/placement/time_limit_text.h"
#include "cluster/platform/platforms.h"
#include "migration/remedy/advice.h"
#include "rehearsal/causes.h"
#include "rehearsal/plan/time_limits.h"
#include "rehearsal/time_text.h"

namespace scout::cli {
namespace {

using DrainVerdict = rehearsal::Verdict;

/// Without -o wide, a proposed order shows this many nodes.
constexpr std::size_t most_drain_entries = 12;
/// The causes leave this many lines for the table of steps.
constexpr std::size_t least_step_lines = 6;

Cell drain_result(DrainVerdict verdict) {
    const auto tone = verdict == DrainVerdict::blocks ? Tone::bad : Tone::doubtful;
    return {.text = std::string{to_string(verdict)},
            .tone = verdict == DrainVerdict::completes ? Tone::good : tone};
}

std::string drain_time(std::int64_t count) {
    return rehearsal::estimate_text(count);
}

std::string omitted_steps(std::size_t count, const TableStyle& style) {
    return count == 0 ? ""
                      : prose(fmt::format("-o wide shows {}, and all details.",
                                          count_of(count, "more step")),
                              style);
}

/// The cases of each cause, the largest group first.
using CaseGroups = std::vector<std::pair<std::string, std::vector<CauseCase>>>;

void add_case(CaseGroups& groups, const std::string& cause, CauseCase each) {
    auto group = std::ranges::find(groups, cause, &CaseGroups::value_type::first);
    if (group == groups.end()) {
        group = groups.insert(group, {cause, {}});
    }
    group->second.push_back(std::move(each));
}

void add_entries(CaseGroups groups, bool blocks, bool evicts_vms, std::vector<CauseEntry>& out) {
    std::ranges::stable_sort(groups, std::greater{},
                             [](const auto& group) { return group.second.size(); });
    for (auto& [cause, cases] : groups) {
        const auto& first = cases.front();
        const auto count = cases.size();
        const auto known = rehearsal::cause_of(cause);
        CauseEntry entry{
            .label = fmt::format("{} ({})", blocks ? "Blocked" : "Shut down", cause),
            .tone = blocks ? Tone::bad : Tone::doubtful,
            .brief = fmt::format("{} {}", count == 1 ? first.subject : std::to_string(count),
                                 rehearsal::predicate(cause, count)),
            .subjects = {},
            .text = count == 1 ? first.text
                               : fmt::format("They {}.", rehearsal::predicate(cause, count)),
            .fix = {}};
        for (const auto& each : cases) {
            entry.subjects.push_back(each.subject);
        }
        entry.cases = std::move(cases);
        set_common_fix(entry,
                       blocks ? rehearsal::general_fix(cause, evicts_vms) : std::string{known.fix});
        out.push_back(std::move(entry));
    }
}

std::string shutdown_course(const rehearsal::Shutdown& shutdown) {
    if (shutdown.planned) {
        return " As you asked, " + shutdown.reason + ".";
    }
    if (shutdown.forced) {
        return " Its migration fails, so the upgrade stops it.";
    }
    if (shutdown.stays_off) {
        return " It stays off until you start it.";
    }
    if (shutdown.times > 1) {
        return fmt::format(" If it restarts each time, it is shut down {} times.", shutdown.times);
    }
    return shutdown.restarts.empty()
               ? ""
               : fmt::format(" If it restarts, it goes to {}.", shutdown.restarts.front());
}

/// One entry for the sentences that have the same label.
void add_sentence(std::vector<CauseEntry>& entries, const std::string& label,
                  const std::string& sentence) {
    auto entry = std::ranges::find(entries, label, &CauseEntry::label);
    if (entry == entries.end()) {
        entry = entries.insert(entry, {.label = label,
                                       .tone = Tone::doubtful,
                                       .brief = sentence,
                                       .subjects = {},
                                       .text = sentence,
                                       .fix = {}});
    } else {
        entry->effect = fmt::format("There are {} more.", entry->cases.size());
    }
    entry->cases.push_back({.subject = {}, .text = sentence});
}

/// Fits the entries between `head` and `tail`, and leaves room for some steps.
std::string drain_screen(const std::string& head, std::vector<CauseEntry> entries,
                         const std::vector<std::string>& unknowns, const std::string& tail,
                         const TableStyle& style) {
    for (const auto& sentence : unknowns) {
        add_sentence(entries, "Not checked", sentence);
    }
    if (style.wide) {
        for (auto& entry : entries) {
            entry.effect.clear();
        }
    }
    const auto used = screen_lines(head + tail, style) + least_step_lines;
    return head + fit_entries(entries, screen_height - std::min(used, screen_height), style).text +
           tail;
}

std::string order_section(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    if (!answer.proposed_order) {
        return {};
    }
    const auto& order = *answer.proposed_order;
    const auto heading = fmt::format(
        "A better order ({}, {}{}, about {}):", to_string(order.verdict),
        count_of(order.migrations, "migration"),
        order.disk_bytes == 0
            ? ""
            : " with " + byte_text(static_cast<std::uint64_t>(order.disk_bytes)) + " of disks",
        drain_time(order.seconds + answer.total_seconds - answer.seconds));
    return "\n" + prose(heading, style, 0, Tone::strong) +
           prose(some_names(order.nodes, style, most_drain_entries), style, 2);
}

std::string first_blocker_text(const std::vector<rehearsal::Blocker>& blockers) {
    const auto first = std::ranges::min_element(blockers, {}, &rehearsal::Blocker::step);
    return first == blockers.end()
               ? ""
               : fmt::format(", first at step {} on {}", first->step + 1, first->node);
}

std::string forced_stops_text(const std::vector<rehearsal::Shutdown>& shutdowns) {
    const auto forced =
        static_cast<std::size_t>(std::ranges::count(shutdowns, true, &rehearsal::Shutdown::forced));
    const auto others = shutdowns.size() - forced;
    return fmt::format("switches off {} whose migration fails{}", count_of(forced, "VM"),
                       others == 0 ? "" : fmt::format(", and shuts down {} more", others));
}

/// Without the nodes that exceed the deadline.
std::vector<rehearsal::Blocker> lasting_blockers(const rehearsal::Rehearsal& answer) {
    auto out = answer.blockers;
    std::erase_if(out, [](const auto& each) { return each.cause == rehearsal::deadline_cause; });
    return out;
}

/// For a drain that does not complete. `drain` is "drain of 3 nodes".
std::string incomplete_headline(const rehearsal::Rehearsal& answer, const std::string& drain,
                                const TableStyle& style) {
    const auto blockers = lasting_blockers(answer);
    std::size_t late = 0;
    for (const auto& overrun : answer.overruns) {
        late += overrun.kind <= rehearsal::Overrun::Kind::assumed ? overrun.nodes.size() : 0;
    }
    if (answer.verdict == DrainVerdict::unknown) {
        const auto forecast =
            late == 0 ? "its migrations would take about " + drain_time(answer.seconds)
                      : fmt::format("{} may exceed the deadline", count_of(late, "node"));
        return prose(fmt::format("It is unknown whether the {} completes; {}", drain,
                                 blockers.empty() ? forecast
                                                  : who_blocks(blockers) + " it in the simulation"),
                     style, 0, Tone::doubtful) +
               blocker_counts(blockers, style);
    }
    const auto text = blockers.empty()
                          ? fmt::format("The {} would exceed the deadline on {}", drain,
                                        count_of(answer.blockers.size(), "node"))
                          : fmt::format("{} the {}", who_blocks(blockers), drain);
    return prose(text + first_blocker_text(blockers.empty() ? answer.blockers : blockers), style, 0,
                 Tone::bad) +
           blocker_counts(blockers, style);
}

std::string rehearsal_headline(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    std::size_t nodes = 0;
    std::size_t migrations = 0;
    for (const auto& step : answer.steps) {
        nodes += step.nodes.size();
        migrations += step.migrations.size();
    }
    const auto drain = fmt::format("drain of {}", count_of(nodes, "node"));
    const auto time = "about " + drain_time(answer.total_seconds);
    if (answer.verdict != DrainVerdict::completes) {
        return incomplete_headline(answer, drain, style);
    }
    if (std::ranges::any_of(answer.shutdowns, &rehearsal::Shutdown::forced)) {
        return prose(fmt::format("The {} {}", drain, forced_stops_text(answer.shutdowns)), style, 0,
                     Tone::bad);
    }
    std::string caveat = std::ranges::all_of(answer.warnings, &rehearsal::Warning::is_note)
                             ? ""
                             : ", but check the warnings first";
    if (!answer.shutdowns.empty()) {
        caveat = fmt::format(", but shuts down {}", count_of(answer.shutdowns.size(), "VM"));
    }
    return prose(fmt::format("The {} completes in {}{}", drain, time, caveat), style, 0,
                 caveat.empty() ? Tone::good : Tone::doubtful) +
           prose(fmt::format("That is the time for {}, {} the time to upgrade the nodes.",
                             count_of(migrations, "migration"),
                             answer.total_seconds == answer.seconds ? "without" : "and"),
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

/// The steps that fit below `above`. Those that do not complete get the room first.
template <class Step>
std::string with_step_rows(const std::string& above, const std::vector<std::string>& headers,
                           const std::vector<Step>& steps, const TableStyle& style) {
    std::vector<std::size_t> order(steps.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_partition(order, [&steps](std::size_t index) {
        return steps[index].verdict != DrainVerdict::completes;
    });
    const bool all = style.wide || !style.headers;
    for (auto count = all ? steps.size() : std::min(steps.size(), screen_height);; --count) {
        Table table(headers);
        for (const auto index :
             std::set(order.begin(), order.begin() + static_cast<std::ptrdiff_t>(count))) {
            table.add(step_cells(index, steps[index], style));
        }
        if (!style.headers) {
            return table.text(style);
        }
        auto text = above + (count == 0 ? "" : "\n" + table.text(style)) +
                    omitted_steps(steps.size() - count, style);
        if (all || count == 0 || screen_lines(text, style) <= screen_height) {
            return text;
        }
    }
}

std::vector<std::string> vms_that_stay_down(const rehearsal::Failover& answer) {
    std::vector<std::string> out;
    for (const auto& loss : answer.steps) {
        out.insert(out.end(), loss.stay_down.begin(), loss.stay_down.end());
    }
    return out;
}

std::string failover_headline(const rehearsal::Failover& answer, const TableStyle& style) {
    const auto node =
        answer.steps.size() == 1 ? "node " + answer.steps.front().node : "any one node";
    if (answer.verdict == DrainVerdict::completes) {
        const bool all = vms_that_stay_down(answer).empty();
        return prose(
            fmt::format("If {} fails, its VMs {}", node,
                        all ? "can restart elsewhere" : "that restart by themselves fit elsewhere"),
            style, 0, all ? Tone::good : Tone::doubtful);
    }
    if (answer.verdict == DrainVerdict::unknown) {
        return prose(fmt::format("It is unknown whether the VMs of {} can restart elsewhere", node),
                     style, 0, Tone::doubtful);
    }
    return prose(fmt::format("{} cannot restart elsewhere if {} node fails",
                             count_of(answer.blockers.size(), "VM"),
                             answer.blockers.size() == 1 ? "its" : "their"),
                 style, 0, Tone::bad) +
           blocker_counts(answer.blockers, style);
}

}  // namespace

std::string blocker_counts(const std::vector<rehearsal::Blocker>& blockers,
                           const TableStyle& style) {
    std::vector<rehearsal::CauseCount> counts;
    for (const auto& blocker : blockers) {
        const auto found = std::ranges::find(counts, blocker.cause, &rehearsal::CauseCount::key);
        if (found == counts.end()) {
            counts.push_back({.key = blocker.cause, .count = 1});
        } else {
            ++found->count;
        }
    }
    std::ranges::stable_sort(counts, std::greater{}, &rehearsal::CauseCount::count);
    return blockers.size() < 2 ? "" : prose(rehearsal::counts_text(counts) + ".", style);
}

std::string who_blocks(const std::vector<rehearsal::Blocker>& blockers) {
    const auto pods = static_cast<std::size_t>(
        std::ranges::count_if(blockers, [](const auto& each) { return each.pod.has_value(); }));
    if (std::ranges::any_of(blockers,
                            [](const auto& each) { return each.vmi.empty() && !each.pod; })) {
        return count_of(blockers.size(), "object") + (blockers.size() == 1 ? " blocks" : " block");
    }
    return rehearsal::blockers_text(blockers.size() - pods, pods);
}

std::vector<CauseEntry> drain_entries(const std::vector<rehearsal::Blocker>& blockers,
                                      const std::vector<rehearsal::Shutdown>& shutdowns,
                                      bool evicts_vms) {
    const auto sentence = [](const auto& each) {
        return fmt::format("It is on {}, and {}.", each.node, rehearsal::predicate(each.cause, 1));
    };
    CaseGroups blocked;
    for (const auto& each : blockers) {
        add_case(blocked, each.cause,
                 {.subject = each.object.value_or(each.pod ? "pod " + *each.pod : each.vmi),
                  .text = each.object ? "It holds up the platform's upgrade." : sentence(each),
                  .evidence = each.reasons,
                  .advice = remedy::advice_of(each)});
    }
    CaseGroups stopped;
    for (const auto& each : shutdowns) {
        add_case(stopped, each.cause,
                 {.subject = each.vmi,
                  .text = sentence(each) + shutdown_course(each),
                  .evidence = each.evidence,
                  .advice = remedy::advice_of(each)});
    }
    std::vector<CauseEntry> out;
    add_entries(std::move(blocked), true, evicts_vms, out);
    add_entries(std::move(stopped), false, evicts_vms, out);
    return out;
}

std::string platform_line(const rehearsal::Rehearsal& answer, bool always,
                          const TableStyle& style) {
    if (answer.is_own_drain) {
        std::string text =
            "This assumes that 'scoutctl drain' empties the nodes, with the same options.";
        if (!lasting_blockers(answer).empty()) {
            text += " If capacity is short, it may find a better plan: run it with --dry-run.";
        }
        if (!answer.moves_disks) {
            text += " Add --platform if a platform drains them.";
        }
        return prose(text, style);
    }
    const auto* platform = cluster::find_platform(answer.platform);
    const bool is_plain = answer.platform == "kubernetes" && answer.surge == 0;
    if (platform == nullptr || !answer.is_upgrade || (is_plain && !always)) {
        return {};
    }
    const auto surge = answer.surge == 0 ? ""
                                         : fmt::format(", with {} added before each step",
                                                       count_of(answer.surge, "new node"));
    const auto remark = fmt::format("{}{}", platform->unchecked,
                                    lasting_blockers(answer).empty() ? "" : platform->if_blocked);
    return prose(fmt::format("Assumed platform: {}{}. Use {} for another.{}", platform->title,
                             surge, answer.surge == 0 ? "--platform" : "--platform or --surge",
                             remark.empty() ? "" : " " + remark),
                 style);
}

std::string rehearsal_summary(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    return rehearsal_headline(answer, style) + platform_line(answer, true, style) +
           time_limits_text(answer, style) + durations_text(answer, style);
}

std::string rehearsal_table(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    auto entries = overrun_entries(answer);
    for (auto& entry : with_not_converging(
             drain_entries(lasting_blockers(answer), answer.shutdowns, answer.follows_strategies()),
             answer)) {
        entries.push_back(std::move(entry));
    }
    std::ranges::stable_partition(entries, [](const auto& each) { return each.tone == Tone::bad; });
    for (const auto& warning : answer.warnings) {
        if (is_overrun(warning)) {
            continue;
        }
        add_sentence(entries,
                     fmt::format("{} ({})", warning.is_note() ? "Note" : "Warning",
                                 warning.cause.empty() ? warning.code : warning.cause),
                     warning.text);
    }
    return with_step_rows(drain_screen(rehearsal_summary(answer, style), std::move(entries),
                                       answer.unknowns, order_section(answer, style), style),
                          {"STEP", "NODES", "RESULT", "MIGRATIONS", "DURATION", "TARGETS"},
                          answer.steps, style);
}

std::string rehearsal_table(const rehearsal::Failover& answer, const TableStyle& style) {
    auto entries = drain_entries(answer.blockers, {});
    if (const auto down = vms_that_stay_down(answer); !down.empty()) {
        add_sentence(entries, "Not restarted by KubeVirt",
                     fmt::format("{}. The run strategy is Manual or Once, or the VMI has no VM. "
                                 "The result includes room to create such VMIs again.",
                                 some_names(down, style, 3)));
    }
    return with_step_rows(drain_screen(failover_headline(answer, style), std::move(entries),
                                       answer.unknowns, {}, style),
                          {"LOST NODE", "RESULT", "RESTARTS", "TARGETS"}, answer.steps, style);
}

}  // namespace scout::cli
