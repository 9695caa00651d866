// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/stuck.h"
#include "check/evaluation.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/diagnosis/time_option.h"
#include "cli/output/advice_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cluster/model/find_vmi.h"

namespace scout::cli {
namespace {

struct StuckRow : migration::StuckAnswer {
    remedy::Advice reviewed;
};

struct StuckOptions {
    std::string at;
};

struct StuckList {
    std::vector<StuckRow> rows;  ///< held drains, then VMs by namespace and name
    WallTime at;
    std::string scope;          ///< " in namespace shop"; empty without a filter
    std::size_t filtered = 0;   ///< rows that the filter removed
    bool selects_none = false;  ///< no VM matches the filter
    std::string outage = {};    ///< sentences about a KubeVirt that does not work
};

boost::json::object json_stuck(const StuckRow& stuck) {
    boost::json::object cancel;
    cancel["possible"] = stuck.cancel.possible;
    cancel["reason"] = json_text_or_null(stuck.cancel.reason);
    cancel["command"] = json_text_or_null(stuck.cancel.command);
    boost::json::object object;
    object["vmi"] = json_text_or_null(stuck.vmi);
    object["state"] = json_text(to_string(stuck.state));
    object["node"] = json_text_or_null(stuck.node);
    object["mark"] = json_text_or_null(stuck.mark);
    object["since"] = json_rfc3339(stuck.since);
    object["migration"] = json_text_or_null(stuck.move);
    object["phase"] = json_text_or_null(stuck.phase);
    object["failed"] = stuck.failed;
    object["failure"] = json_text_or_null(shortened(stuck.failure));
    object["nextTry"] = json_rfc3339(stuck.next_try);
    object["waitingFor"] = json_text(shortened(stuck.waiting_for));
    object["advice"] = json_text(stuck.reviewed.fix);
    object["cancel"] = std::move(cancel);
    object["cause"] = json_text_or_null(stuck.cause);
    add_advice_keys(object, stuck.reviewed);
    return object;
}

Tone stuck_tone(migration::StuckState state) {
    switch (state) {
        case migration::StuckState::being_moved:
            return Tone::good;
        case migration::StuckState::queued:
        case migration::StuckState::backing_off:
        case migration::StuckState::external:
        case migration::StuckState::already_moved:
        case migration::StuckState::pending:
        case migration::StuckState::blocked:
        case migration::StuckState::unschedulable:
        case migration::StuckState::stopping:
            return Tone::doubtful;
        case migration::StuckState::stale_mark:
        case migration::StuckState::unwanted:
        case migration::StuckState::not_migratable:
        case migration::StuckState::may_run_twice:
        case migration::StuckState::node_gone:
        case migration::StuckState::two_active_pods:
        case migration::StuckState::synchronizing:
        case migration::StuckState::no_selinux:
        case migration::StuckState::handed_off:
        case migration::StuckState::deleting:
        case migration::StuckState::target_not_ready:
        case migration::StuckState::not_handed_over:
        case migration::StuckState::overdue:
        case migration::StuckState::no_migration:
        case migration::StuckState::retrying:
        case migration::StuckState::node_lost:
        case migration::StuckState::drain_held:
        case migration::StuckState::not_starting:
        case migration::StuckState::vm_stuck:
            return Tone::bad;
    }
    return Tone::plain;
}

boost::json::value stuck_json(const StuckList& list) {
    boost::json::array rows;
    for (const auto& row : list.rows) {
        rows.push_back(json_stuck(row));
    }
    return rows;
}

/// Session::show() finds this by argument-dependent lookup.
IncompleteForm incomplete_form(const StuckList& list) {
    auto entry = json_stuck({});
    entry["state"] = "unknown";
    entry["waitingFor"] = "the input is incomplete";
    return {.instead = list.rows.empty() ? "It is unknown whether a VM or migration is stuck." : "",
            .entry = std::move(entry)};
}

std::string stuck_vm_count(std::size_t count) {
    return fmt::format("{} {}", count, count == 1 ? "VM is" : "VMs are");
}

/// "2 VMs are stuck or waiting", with the held drains.
std::string stuck_counts(const StuckList& list, std::size_t migrating) {
    std::set<std::string> drains;
    std::size_t vms = 0;
    for (const auto& row : list.rows) {
        if (row.vmi.empty()) {
            drains.insert(row.node);
        } else {
            ++vms;
        }
    }
    const auto stuck = stuck_vm_count(vms - migrating) + " stuck or waiting" + list.scope;
    if (drains.empty()) {
        return vms == migrating ? "Nothing is stuck" + list.scope : stuck;
    }
    const auto held =
        fmt::format("{} {} held", drains.size(), drains.size() == 1 ? "drain is" : "drains are");
    return vms == migrating ? held : held + ", and " + stuck;
}

std::string stuck_headline(const StuckList& list, const TableStyle& style) {
    const auto when =
        list.at == WallTime{} ? ", but the objects have no timestamps" : " at " + rfc3339(list.at);
    const auto migrating = static_cast<std::size_t>(
        std::ranges::count(list.rows, migration::StuckState::being_moved, &StuckRow::state));
    auto text = fmt::format("{}{}.", stuck_counts(list, migrating), when);
    if (list.rows.empty() && !list.outage.empty()) {
        text = fmt::format("{} No VM{} waits for it{}. Run 'scoutctl check' for the fix.",
                           list.outage, list.scope, when);
    }
    if (list.selects_none) {
        text += fmt::format(" No VMs were found{}.", list.scope);
    }
    if (migrating > 0) {
        text += fmt::format(" {} being evacuated.", stuck_vm_count(migrating));
    }
    if (list.filtered > 0) {
        text += fmt::format(" {} hidden by this filter; use -A without -l to see all.",
                            stuck_vm_count(list.filtered));
    }
    return prose(text, style, 0, Tone::strong);
}

std::string stuck_rows(const StuckList& list, const TableStyle& style) {
    const auto time = [](const std::optional<WallTime>& at) { return at ? rfc3339(*at) : ""; };
    std::vector<std::string> headers{"VM", "STATE", "NODE", "SINCE"};
    if (style.wide) {
        headers.insert(headers.end(), {"MARK", "FAILED", "NEXT TRY"});
    }
    headers.emplace_back("WAITING FOR");
    Table table(std::move(headers));
    for (const auto& row : list.rows) {
        std::vector<Cell> cells{
            {.text = row.vmi, .tone = Tone::strong},
            {.text = std::string{to_string(row.state)}, .tone = stuck_tone(row.state)},
            {.text = row.node},
            {.text = time(row.since)}};
        if (style.wide) {
            cells.push_back({.text = row.mark});
            cells.push_back({.text = std::to_string(row.failed)});
            cells.push_back({.text = time(row.next_try)});
        }
        cells.push_back({.text = shortened(row.waiting_for)});
        table.add(std::move(cells));
    }
    return table.text(style);
}

std::string cancel_lines(const StuckRow& row, const TableStyle& style) {
    const auto& cancel = row.cancel;
    if (row.mark.empty() || (cancel.possible && cancel.command.empty())) {
        return {};
    }
    if (!cancel.possible) {
        return prose_field(
            "Note", fmt::format("the mark of {} cannot be cancelled: {}", row.vmi, cancel.reason),
            style);
    }
    return command_field("Cancel mark", cancel.command, style) +
           prose_field("Note", cancel.reason, style);
}

/// One paragraph for each group of VMs that get the same advice.
std::string stuck_advice(const StuckList& list, const TableStyle& style) {
    struct Paragraph {
        std::string advice;
        std::string vms;
        std::string cancel;
        std::vector<std::string> commands;  ///< the first VM's
        std::string_view cost;
        bool commands_differ = false;
    };
    std::vector<Paragraph> paragraphs;
    for (const auto& row : list.rows) {
        const auto drain = row.node.empty() ? "the upgrade" : "node " + row.node;
        const auto name = row.vmi.empty() ? drain : row.vmi;
        const auto same = std::ranges::find(paragraphs, row.reviewed.fix, &Paragraph::advice);
        if (same == paragraphs.end()) {
            paragraphs.push_back({row.reviewed.fix, name, cancel_lines(row, style),
                                  row.reviewed.commands, cost_text(row.reviewed)});
        } else {
            same->vms += ", " + name;
            same->commands_differ =
                same->commands_differ || same->commands != row.reviewed.commands;
            same->cancel += cancel_lines(row, style);
        }
    }
    std::string out;
    for (const auto& each : paragraphs) {
        out += "\n" + prose(each.vms, style, 0, Tone::strong) +
               prose_field("Next step", each.advice, style) + prose_field("Cost", each.cost, style);
        for (const auto& command : each.commands) {
            out += command_field(each.commands_differ ? "For example" : "Command", command, style);
        }
        out += each.cancel;
    }
    return out;
}

std::string stuck_table(const StuckList& list, const TableStyle& style) {
    if (!style.headers) {
        return list.rows.empty() ? "" : stuck_rows(list, style);
    }
    const auto headline = stuck_headline(list, style);
    return list.rows.empty()
               ? headline
               : headline + "\n" + stuck_rows(list, style) + stuck_advice(list, style);
}

int show_stuck_names(Session& session, const StuckList& list, const NameFilter& filter) {
    std::vector<std::string> names;
    names.reserve(list.rows.size());
    for (const auto& row : list.rows) {
        if (!row.vmi.empty()) {
            names.push_back(filter.ns.empty() ? row.vmi : row.vmi.substr(filter.ns.size() + 1));
        }
    }
    return session.show_names("virtualmachineinstance.kubevirt.io", names);
}

/// A VM whose state is unknown may be stuck, so it is a gap of the answer.
std::vector<StuckRow> find_stuck_rows(Session& session, const check::Evaluation& evaluation,
                                      const NameFilter& filter) {
    for (const auto& each : evaluation.assessment().subjects) {
        if (each.kind == assess::Kind::vm && each.state == assess::State::unknown &&
            filter.includes(std::string{each.name()})) {
            session.add_gap(each.gap());
        }
    }
    std::vector<StuckRow> rows;
    for (const auto& each : assess::all_stuck(evaluation.assessment())) {
        rows.push_back({each, evaluation.adviser().advise(each.remedy)});
    }
    return rows;
}

/// A migration that KubeVirt refuses to create leaves no row.
std::string kubevirt_outage(const assess::Assessment& assessment) {
    for (const auto& subject : assessment.subjects) {
        for (const auto& problem : subject.problems) {
            if (subject.kind == assess::Kind::component &&
                (problem.code == assess::Code::kubevirt_unhealthy ||
                 problem.cause == "update-stalled")) {
                return problem.text;
            }
        }
    }
    return {};
}

int run_stuck(Session& session, const StuckOptions& options) {
    session.expect(needs::question({needs::all_nodes, needs::all_vmis, needs::any_migrations,
                                    needs::any_pods, needs::any_events, needs::any_kubevirt}));
    const auto asked = parse_at_option(options.at);
    if (!asked) {
        return session.fail_with(asked.error());
    }
    auto dump = session.records(assess::assessed_parts);
    const auto filter = dump ? session.vm_filter() : fail(dump.error());
    if (!filter) {
        return session.fail_with(Error{filter.error()}.within("stuck"));
    }
    const check::Evaluation evaluation(
        {.dump = std::move(*dump), .commands = printed_commands(session.input()), .at = *asked});
    const auto& selector = session.input().selection.selector;
    StuckList list{.rows = find_stuck_rows(session, evaluation, *filter),
                   .at = evaluation.now(),
                   .scope = (filter->ns.empty() ? "" : " in namespace " + filter->ns) +
                            (selector.empty() ? "" : " with labels " + selector),
                   .outage = kubevirt_outage(evaluation.assessment())};
    // A held drain belongs to no namespace, so no filter hides it.
    list.filtered = std::erase_if(list.rows, [&filter](const StuckRow& row) {
        return !row.vmi.empty() && !filter->includes(row.vmi);
    });
    const auto selected = [&filter](const auto& vm) {
        return filter->includes(cluster::full_name(vm.meta));
    };
    list.selects_none = !list.scope.empty() && list.rows.empty() && !session.style().incomplete &&
                        std::ranges::none_of(evaluation.dump.records.vmis, selected) &&
                        std::ranges::none_of(evaluation.dump.records.vms, selected);
    if (list.selects_none && !(session.for_people() && session.style().headers)) {
        session.tell(fmt::format("no VMs were found{}", list.scope));
    }
    return session.format() == Format::name ? show_stuck_names(session, list, *filter)
                                            : session.show(list, &stuck_json, &stuck_table);
}

}  // namespace

void add_stuck_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "stuck",
         .group = Group::diagnosis,
         .summary = "List stuck migrations, evacuations and drains",
         .examples = "  scoutctl stuck -n shop\n"
                     "  scoutctl stuck -A\n"
                     "  scoutctl stuck --from must-gather/ --at 2026-11-27T23:06:39Z -o json\n",
         .extra_format = Format::name,
         .in_namespace = true},
        &run_stuck);
    commands.add_vm_filter_options(command);
    commands.add_source_options(command);
    command
        .add_option("--at", options.at,
                    "evaluate at this time (default: now, or the time of the dump)")
        ->type_name("RFC3339");
}

}  // namespace scout::cli
