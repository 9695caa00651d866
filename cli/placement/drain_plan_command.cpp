// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "base/text/described_json.h"
#include "cli/output/cause_entries.h"
#include "cli/output/json_parts.h"
#include "cli/output/progress.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/drain_rehearsal.h"
#include "cli/placement/drain_tables.h"
#include "cli/placement/forecast_text.h"
#include "cli/placement/placement_output.h"
#include "cli/placement/placement_query.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "migration/diagnosis/action_commands.h"
#include "rehearsal/plan/drain_plan.h"
#include "rehearsal/time_text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;
using std::chrono::seconds;

json::value json_seconds(const std::optional<seconds>& time) {
    return time ? json::value(std::int64_t{time->count()}) : json::value(nullptr);
}

std::string time_text(const std::optional<seconds>& time) {
    return time ? rehearsal::estimate_text(time->count()) : "-";
}

/// Blockers and shutdowns quote names and messages, which may hold any bytes.
template <class List>
json::value described_list(const List& list) {
    return json::parse(valid_utf8(json::serialize(described::write(list, described::Empty::keep))));
}

/// They are null for a VM that the drain does not migrate.
void add_range_json(const std::vector<rehearsal::Migration>& all, const std::string& vmi,
                    json::object& vm) {
    const auto found = std::ranges::find(all, vmi, &rehearsal::Migration::vmi);
    vm["range"] = found == all.end() ? json::value(nullptr) : described_list(found->range);
    vm["basis"] = found == all.end() ? json::value(nullptr) : json_text(to_string(found->basis));
    const auto bytes = found == all.end() ? std::nullopt : found->disk_bytes;
    vm["diskBytes"] = bytes ? json::value(*bytes) : json::value(nullptr);
}

json::value drain_json(const rehearsal::DrainPlan& answer) {
    auto object = json_answer();
    object["node"] = json_text(answer.node);
    json::array vms;
    for (const auto& step : answer.steps) {
        json::object vm;
        vm["vmi"] = json_text(step.vmi);
        vm["verdict"] = json_text(to_string(step.verdict));
        vm["target"] = json_text_or_null(step.target);
        vm["candidates"] = step.candidates;
        vm["beginsAfterSeconds"] = json_seconds(step.begins);
        vm["seconds"] = json_seconds(step.takes);
        add_range_json(answer.rehearsal.steps.front().migrations, step.vmi, vm);
        vm["drain"] = json_text(to_string(step.in_drain));
        vm["shutDown"] = step.in_drain == cluster::InDrain::shut_down;
        vm["why"] = step.why.empty() ? json::value(nullptr) : json_text(shortened(step.why));
        vms.push_back(std::move(vm));
    }
    object["verdict"] = json_text(to_string(answer.rehearsal.verdict));
    object["platform"] = json_text(answer.rehearsal.platform);
    object["vms"] = std::move(vms);
    object["blockers"] = described_list(answer.rehearsal.blockers);
    object["shutdowns"] = described_list(answer.rehearsal.shutdowns);
    json::array targeted;
    for (const auto& [vmi, target] : answer.targeted) {
        targeted.push_back(json::object{{"vmi", json_text(vmi)}, {"target", json_text(target)}});
    }
    object["targetedMigrations"] = std::move(targeted);
    object["atOnce"] = answer.at_once;
    object["seconds"] = std::int64_t{answer.takes.count()};
    object["range"] = described_list(answer.rehearsal.range);
    object["notConverging"] = described_list(answer.rehearsal.not_converging);
    object["summary"] = json_text(summary(answer));
    add_json_notes(object, answer.notes, answer.note_kinds);
    return object;
}

Cell unknown_drain(const rehearsal::DrainPlan& plan) {
    return {.text = fmt::format("It is unknown whether node {} can be emptied by live migration",
                                plan.node),
            .tone = Tone::doubtful};
}

bool waits_only_for_controllers(const rehearsal::DrainPlan& plan) {
    return std::ranges::all_of(plan.rehearsal.blockers, [&plan](const rehearsal::Blocker& blocker) {
        const auto step = std::ranges::find(plan.steps, blocker.vmi, &rehearsal::DrainStep::vmi);
        return step != plan.steps.end() && step->in_drain == cluster::InDrain::awaited;
    });
}

Cell drain_verdict(const rehearsal::DrainPlan& plan) {
    using cluster::InDrain;
    using migration::Verdict;
    using rehearsal::DrainStep;
    const auto has_verdict = [&plan](Verdict verdict) {
        return std::ranges::count(plan.steps, verdict, &DrainStep::verdict) > 0;
    };
    const auto has_strategy = [&plan](InDrain in_drain) {
        return std::ranges::count(plan.steps, in_drain, &DrainStep::in_drain) > 0;
    };
    if (!plan.targeted.empty()) {
        return {
            .text = fmt::format("Node {} can be emptied only by targeted migrations", plan.node),
            .tone = Tone::bad};
    }
    if (has_verdict(Verdict::cannot)) {
        return {.text = fmt::format("Node {} cannot be emptied by live migration", plan.node),
                .tone = Tone::bad};
    }
    if (!waits_only_for_controllers(plan)) {
        return {.text = fmt::format("Node {} cannot be drained", plan.node), .tone = Tone::bad};
    }
    if (has_verdict(Verdict::unknown) || plan.rehearsal.verdict == rehearsal::Verdict::unknown) {
        return unknown_drain(plan);
    }
    const auto can = fmt::format("Node {} can be emptied by live migration{}", plan.node,
                                 plan.takes == seconds{0} || has_strategy(InDrain::shut_down) ||
                                         has_strategy(InDrain::awaited)
                                     ? ""
                                     : " in about " + rehearsal::estimate_text(plan.takes.count()));
    if (has_strategy(InDrain::shut_down) || has_strategy(InDrain::awaited)) {
        return {.text = can + ", but not by a drain alone", .tone = Tone::doubtful};
    }
    if (!std::ranges::all_of(plan.rehearsal.warnings, &rehearsal::Warning::is_note) ||
        std::ranges::any_of(plan.steps, [](const auto& step) { return !step.why.empty(); })) {
        return {.text = can + ", but check the details below first", .tone = Tone::doubtful};
    }
    return {.text = can, .tone = Tone::good};
}

/// At most `count` VMs. Those that do not migrate or have a remark get the room first.
Table drain_rows(const rehearsal::DrainPlan& plan, std::size_t count) {
    Table table({"VM", "VERDICT", "TARGET", "CANDIDATES", "START", "DURATION", "DETAILS"});
    const auto remarks = static_cast<std::size_t>(
        std::ranges::count_if(plan.steps, [](const auto& step) { return !step.why.empty(); }));
    auto with_remark = std::min(remarks, count);
    auto plain = count - with_remark;
    for (const auto& step : plan.steps) {
        auto& room = step.why.empty() ? plain : with_remark;
        if (room == 0) {
            continue;
        }
        --room;
        table.add({{.text = step.vmi},
                   {.text = std::string{to_string(step.verdict)}, .tone = tone_of(step.verdict)},
                   {.text = step.target},
                   {.text = std::to_string(step.candidates)},
                   {.text = time_text(step.begins)},
                   {.text = time_text(step.takes)},
                   {.text = step.why}});
    }
    return table;
}

std::string targeted_commands(const rehearsal::DrainPlan& plan,
                              const migration::PrintedCommands& commands, const TableStyle& style) {
    if (plan.targeted.empty()) {
        return {};
    }
    auto out = "\n" + prose("Before the drain, run these migrations one after the other:", style);
    for (const auto& [vmi, target] : plan.targeted) {
        out += "  " +
               shown(remedy::command_of(remedy::Migrate{.vm = vmi, .target = target}, commands)) +
               "\n";
    }
    return out;
}

/// As many VMs as fit on the screen between the two texts.
std::string with_vm_rows(const std::string& above, const rehearsal::DrainPlan& plan,
                         const std::string& below, const TableStyle& style) {
    const auto all = plan.steps.size();
    for (auto count = style.wide ? all : std::min(all, screen_height);; --count) {
        auto text = above + (count == 0 ? "" : "\n" + drain_rows(plan, count).text(style));
        if (count < all) {
            text += prose(
                fmt::format("-o wide shows {}, and all details.", count_of(all - count, "more VM")),
                style);
        }
        text += below;
        if (style.wide || count == 0 || screen_lines(text, style) <= screen_height) {
            return text;
        }
    }
}

std::string fail_on_hint(const rehearsal::DrainPlan& plan, const TableStyle& style) {
    return plan.rehearsal.blockers.empty() ? ""
                                           : prose(
                                                 "The exit code is 0. To stop a script at a "
                                                 "blocked drain, add --fail-on error.",
                                                 style);
}

/// `code` is the exit code on complete input.
std::string drain_table(const rehearsal::DrainPlan& plan, int code, bool has_fail_on,
                        const migration::PrintedCommands& commands, const TableStyle& style) {
    if (!style.headers) {
        return drain_rows(plan, plan.steps.size()).text(style);
    }
    auto others = plan.notes;  // The blockers have entries of their own.
    std::erase_if(others, [&plan](const std::string& note) {
        return code_of_note(plan.note_kinds, note) == "eviction-refused";
    });
    // drain_plan() has already demoted the assumptions about VMs that cannot migrate.
    const auto notes = relevant_notes(others, plan.note_kinds, true, style);
    const bool unknown = style.incomplete || code == exit_code::unknown;
    if (plan.steps.empty() && !unknown && plan.rehearsal.blockers.empty()) {
        return prose(fmt::format("No VM runs on node {}.", plan.node), style) + notes;
    }
    auto verdict = unknown ? unknown_drain(plan) : drain_verdict(plan);
    const auto& blockers = plan.rehearsal.blockers;
    if (!blockers.empty()) {
        verdict.text += fmt::format("; {} the drain", who_blocks(blockers));
    }
    const auto head = prose(verdict.text, style, 0, verdict.tone) +
                      blocker_counts(blockers, style) + prose("Plan: " + summary(plan), style) +
                      (has_fail_on || style.incomplete ? "" : fail_on_hint(plan, style)) +
                      durations_text(plan.rehearsal, style);
    const auto tail =
        targeted_commands(plan, commands, style) + (notes.empty() ? "" : "\n" + notes);
    constexpr std::size_t least_vm_lines = 8;
    const auto used = std::min(screen_lines(head + tail, style) + least_vm_lines, screen_height);
    const auto causes = fit_entries(
        with_not_converging(
            drain_entries(blockers, plan.rehearsal.shutdowns, plan.rehearsal.follows_strategies()),
            plan.rehearsal),
        screen_height - used, style);
    return with_vm_rows(head + causes.text, plan, tail, style);
}

int drain_plan_command(Session& session, const DrainPlanOptions& options) {
    if (const auto checked = check_drain_options(options, session.input()); !checked) {
        return session.fail_with(checked.error());
    }
    if (options.nodes.size() != 1 || options.after || needs_rehearsal(options.choices)) {
        return rehearse_drains(session, options);
    }
    const auto node = node_name(options.nodes.front());
    session.expect(needs::question(needs::placement_kinds(needs::all_nodes), {}, node));
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    const auto dump = read_drain_objects(session, options);
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("drain-plan"));
    }
    Progress progress(session.waits_for(), session.progress());
    auto plan = rehearsal::drain_plan(dump->objects, node, *map, missing_drain_input(session),
                                      printed_commands(session.input()), options.choices);
    progress.end();
    if (!plan) {
        return session.fail_with(Error{plan.error()}.within("drain-plan"));
    }
    drop_settled_notes(session, plan->notes, plan->note_kinds);
    int code = options.fail_on ? drain_exit_code(plan->rehearsal, options) : exit_code::can;
    if (session.style().incomplete) {  // A missing node could also free a blocker.
        plan->rehearsal.verdict = rehearsal::Verdict::unknown;
        code = options.fail_on ? exit_code::unknown : code;
    }
    const auto table = [code, &options, commands = printed_commands(session.input())](
                           const rehearsal::DrainPlan& each, const TableStyle& style) {
        return drain_table(each, code, options.fail_on.has_value(), commands, style);
    };
    return session.show(*plan, &drain_json, table, code);
}

}  // namespace

void add_drain_plan_command(Commands& commands) {
    auto [drain, options] =
        commands.add({.name = "drain-plan",
                      .group = Group::everyday,
                      .summary = "Show whether a drain or a rolling upgrade would finish",
                      .examples = "  scoutctl drain-plan n1\n"
                                  "  scoutctl drain-plan n1 --fail-on warning\n"
                                  "  scoutctl drain-plan node/n1 node/n2 -o wide\n"
                                  "  scoutctl drain-plan --all -l pool=a --max-unavailable 2\n"
                                  "  scoutctl drain-plan --all --after upgraded-host.xml\n"
                                  "  scoutctl drain-plan --all --surge 1 --ignore-pdb 'storage/*'\n"
                                  "  scoutctl drain-plan --all --node-time 10m --window 4h\n"
                                  "  scoutctl drain-plan --fail any\n"
                                  "  scoutctl drain-plan n1 --from must-gather/ -o json\n"},
                     drain_plan_command);
    drain.add_option("NODE", options.nodes, "NAME or node/NAME; several nodes are drained at once")
        ->type_name("NODE");
    drain.add_flag("--all", options.all, "drain all nodes in turn, as an upgrade does");
    commands.add_node_filter_option(drain);
    drain
        .add_option("--after", options.after,
                    "the CPU of an upgraded node: a host's libvirt document or a labeller folder")
        ->type_name("FILE|DIR");
    drain
        .add_option("--fail", options.fail,
                    "check that this node's VMs could restart elsewhere; 'any' checks each node")
        ->type_name("NODE");
    drain
        .add_option("--fail-on", options.fail_on,
                    "exit with 1 on: error (the drain blocks), warning (it also shuts a VM down or "
                    "may block), info, or never; without it, one NODE exits with 0")
        ->type_name("SEVERITY");
    add_rehearsal_flags(drain, options.choices);
    add_measure_flag(drain, options.measure);
    commands.add_source_options(drain);
}

}  // namespace scout::cli
