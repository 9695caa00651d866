// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <iostream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crypto/digest.h"
#include "base/result.h"
#include "base/text/go_duration.h"
#include "base/text/trimmed.h"
#include "cli/drain/drain_choices.h"
#include "cli/drain/drain_output.h"
#include "cli/drain/drain_run.h"
#include "cli/drain/live_cluster.h"
#include "cli/drain/plan_output.h"
#include "cli/drain/processes.h"
#include "cli/drain/rights.h"
#include "cli/drain/run_flags.h"
#include "cli/output/answers.h"
#include "cli/placement/drain_rehearsal.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/dry_run_flag.h"
#include "cli/session/needs.h"
#include "cli/session/printed_commands.h"
#include "cli/session/session.h"
#include "cluster/disks/disk_planner.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/objects.h"
#include "cluster/source/dump.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/open_moves.h"
#include "drain/plan.h"
#include "drain/plan_review.h"
#include "drain/plan_times.h"
#include "drain/record.h"
#include "drain/stop_review.h"
#include "drain/task.h"
#include "migration/cpu/cpu_map.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {
namespace {

struct DrainOptions {
    RunFlags run;
    bool all = false;
    std::string exec;
    std::vector<std::string> waive;
    std::vector<std::string> upgraded;
    std::optional<std::string> settle;
    bool reboot = false;
    bool no_reboot = false;
    bool evict_pods = false;
    bool yes = false;
    bool dry_run = false;
    rehearsal::Choices choices;
};

/// What the command line asks for, after the first read.
struct DrainInput {
    drain::Task task;
    drain::Progress progress = {};
    std::vector<std::string> notes = {};
};

Status check_drain_arguments(const Session& session, const DrainOptions& options) {
    const bool named = !options.run.nodes.empty();
    const bool rolls = !session.input().selection.selector.empty() ||
                       options.choices.max_unavailable || !options.exec.empty();
    const std::array<std::pair<bool, const char*>, 8> expectations{
        {{named || options.all,
          "NODE is required, unless --all is given; put it before --stop and --skip"},
         {!named || !options.all, "expected NODE or --all, found both"},
         {options.all || !rolls, "--selector, --max-unavailable and --exec need --all"},
         {options.all ||
              !(options.reboot || options.no_reboot || options.settle || !options.upgraded.empty()),
          "--reboot, --no-reboot, --settle and --upgraded need --all"},
         {!options.reboot || !options.no_reboot, "expected --reboot or --no-reboot, found both"},
         {!options.all || options.dry_run || !options.exec.empty(),
          "--all needs --exec COMMAND, or --dry-run"},
         {options.dry_run || session.asks_live(),
          "--from needs --dry-run: a node in a dump cannot be drained"},
         {options.dry_run || options.yes || (::isatty(STDIN_FILENO) != 0 && session.for_people()),
          "--yes or --dry-run is required without a terminal, and with -o json or yaml"}}};
    for (const auto& [holds, otherwise] : expectations) {
        if (!holds) {
            return fail(Errc::invalid, otherwise);
        }
    }
    return check_drain_choices(options.choices, options.all);
}

Result<drain::Names> waived_gates(const std::vector<std::string>& typed) {
    drain::Names known;
    for (const auto& gate : drain::all_gates()) {
        // --skip names the VMs that may stay.
        if (gate.name != drain::empty_node_gate) {
            known.emplace(gate.name);
        }
    }
    for (const auto& name : typed) {
        if (!known.contains(name)) {
            return fail(Errc::invalid, fmt::format("--waive must be one of {}, found '{}'",
                                                   fmt::join(known, ", "), name));
        }
    }
    return drain::Names(typed.begin(), typed.end());
}

Result<drain::Settings> drain_settings(const DrainOptions& options, const Clock& clock) {
    auto settings = run_settings(options.run);
    auto waived = settings ? waived_gates(options.waive) : fail(settings.error());
    if (!waived) {
        return fail(std::move(waived.error()));
    }
    settings->waived = std::move(*waived);
    settings->drain_deadline = options.choices.drain_deadline;
    settings->node_time = options.choices.node_time;
    settings->window = options.choices.window;
    settings->started = clock.steady();
    settings->started_wall = clock.wall();
    for (const auto& node : options.upgraded) {
        settings->upgraded.insert(node_name(node));
    }
    if (options.reboot || options.no_reboot) {
        settings->reboot = options.reboot ? drain::Reboot::always : drain::Reboot::never;
    }
    if (const auto& text = options.settle) {
        const auto settle = parse_go_duration(*text);
        if (!settle || settle->count() < 0) {
            return fail(
                Errc::invalid,
                fmt::format("--settle must be a time such as 90s or 5m, found '{}'", *text));
        }
        settings->settle = *settle;
    } else if (options.all && settings->reboot == drain::Reboot::maybe &&
               settings->timeout >= std::chrono::minutes{1}) {
        // A command line of 0.8.0, such as one with --timeout 90s, has no time for the settling.
        settings->min_return_timeout = settings->settle + std::chrono::seconds{15};
    }
    return settings;
}

Status check_stops(const cluster::Objects& objects, const migration::CpuMap* map,
                   DrainInput& input) {
    const auto& request = input.task.request;
    const cluster::Guard guard(objects, map);
    for (const auto& name : request.stop) {
        const auto* vmi = drain::find_named(objects.vmis, name);
        if (vmi == nullptr || !cluster::is_running(*vmi)) {
            continue;
        }
        if (!input.progress.records.contains(vmi->node.view())) {
            input.notes.push_back(name + " does not run on these nodes, so it is not stopped");
        } else if (const auto review = drain::review_stop(guard, request, name);
                   review.cost == migration::remedy::Cost::refused && !input.task.is_continued) {
            return fail(
                Errc::refused,
                fmt::format("{} must not be stopped. {} To leave it on its node, use --skip.", name,
                            drain::risks_text(review.risks)));
        }
    }
    return {};
}

Status choose_vms(const Session& session, const DrainOptions& options,
                  const cluster::Objects& objects, DrainInput& input) {
    std::vector<std::string> stopped;  // A repeated command may still name them.
    for (const auto& [node, record] : input.progress.records) {
        for (const auto& each : record.stopped) {
            stopped.push_back(each.vm);
        }
    }
    const auto chosen = resolve_choices(session, objects, options.choices, std::move(stopped));
    if (!chosen) {
        return fail(chosen.error());
    }
    auto& request = input.task.request;
    request.stop = {chosen->stop.begin(), chosen->stop.end()};
    request.skip = {chosen->skip.begin(), chosen->skip.end()};
    if (options.choices.stop_unmovable && !request.stop_unmovable) {
        input.notes.emplace_back(
            "this continues an earlier run, so --stop-unmovable covers only the VMs of its plan; "
            "name others with --stop");
    }
    if (options.all && !request.skip.empty()) {
        input.notes.emplace_back(
            "the command runs while the skipped VMs are on their nodes; a restart of the node "
            "kills them");
    }
    return {};
}

Status choose_nodes(Session& session, const DrainOptions& options, const cluster::Objects& objects,
                    drain::Task& task) {
    constexpr std::size_t digits = 16;
    if (!options.all) {
        task.nodes = run_nodes(options.run);
        return {};
    }
    const auto filter = session.node_filter();
    if (!filter) {
        return fail(filter.error());
    }
    for (const auto& node : objects.nodes) {
        if (filter->includes(node.meta.name)) {
            task.nodes.push_back(node.meta.name);
        }
    }
    task.mode = drain::Mode::upgrade;
    task.upgrade =
        sha256_hex(session.input().selection.selector + "\n" + options.exec).substr(0, digits);
    task.request.later_at_once =
        static_cast<std::size_t>(options.choices.max_unavailable.value_or(1));
    return {};
}

Status check_upgrade(const std::string& selector, DrainInput& input) {
    const auto& records = input.progress.records;
    if (records.empty()) {
        return fail(Errc::not_found,
                    selector.empty() ? "the input has no nodes"
                                     : fmt::format("no node matches --selector '{}'", selector));
    }
    for (const auto& name : input.task.settings.upgraded) {
        if (!records.contains(name) ||
            (!records.at(name).attempt && records.at(name).phase < drain::Phase::drained)) {
            return fail(
                Errc::invalid,
                fmt::format("--upgraded names node {}, for which this upgrade has run no command",
                            name));
        }
    }
    std::vector<std::string> done;
    for (const auto& [name, record] : records) {
        if (record.phase >= drain::Phase::upgraded) {
            done.push_back(name);
        }
    }
    if (!done.empty()) {
        input.notes.push_back(
            fmt::format("an unfinished run of this command has upgraded {} already; to upgrade a "
                        "node again, undrain it first",
                        fmt::join(done, ", ")));
    }
    return {};
}

Result<DrainInput> drain_input(Session& session, const DrainOptions& options,
                               const drain::Settings& settings, const cluster::Objects& objects) {
    DrainInput input{.task = {.request = {.stop_unmovable = options.choices.stop_unmovable,
                                          .evicts_pods = options.evict_pods,
                                          .missing = missing_drain_input(session),
                                          .commands = printed_commands(session.input()),
                                          .disks = options.choices.disks,
                                          .ignored_budgets = options.choices.ignored_budgets},
                              .settings = settings}};
    auto notes = drain_choice_notes(options.choices, objects);
    if (!notes) {
        return fail(std::move(notes.error()));
    }
    input.notes = std::move(*notes);
    auto done = choose_nodes(session, options, objects, input.task);
    auto progress = done ? drain::resume(input.task, objects) : fail(done.error());
    if (!progress) {
        return fail(std::move(progress.error()));
    }
    input.progress = std::move(*progress);
    done = options.all ? check_upgrade(session.input().selection.selector, input) : done;
    done = done ? choose_vms(session, options, objects, input) : done;
    done = done ? check_stops(objects, session.map().value_or(nullptr), input) : done;
    return done ? Result<DrainInput>{std::move(input)} : fail(std::move(done.error()));
}

int plan_exit_code(const drain::Plan& plan) {
    if (plan.verdict == rehearsal::Verdict::unknown) {
        return exit_code::unknown;
    }
    return plan.verdict == rehearsal::Verdict::blocks ? exit_code::cannot : exit_code::can;
}

Changes changes_of(const DrainInput& input, const drain::Plan& plan,
                   const cluster::Objects& objects) {
    Changes changes{.nodes = input.task.nodes};
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.moves_disks) {
                changes.disks_moved.insert(vm.vmi);
            }
            if (vm.action == drain::Action::stop) {
                changes.stopped.insert(vm.vmi);
            } else if (vm.action != drain::Action::skip) {
                (vm.action == drain::Action::evict ? changes.evicted : changes.migrated)
                    .insert(vm.vmi);
            }
        }
    }
    for (const auto& [vm, move] : drain::open_moves(objects)) {
        if (drain::is_own_move(input.progress, vm, move)) {
            changes.disks_moved.insert(vm);
        }
    }
    changes.started = changes.stopped;
    for (const auto& [node, record] : input.progress.records) {
        for (const auto& each : record.stopped) {
            changes.started.insert(each.vm);
        }
        if (plan.evicts_pods) {
            for (const auto* pod : drain::ordinary_pods(objects, node)) {
                changes.evicted.insert(cluster::full_name(pod->meta));
            }
        }
    }
    return changes;
}

/// The rights, and a server-side dry run of each VM's first disk move.
Status check_changes(LiveCluster& live, const DrainInput& input, const drain::Plan& plan) {
    const auto dump = live.snapshot();
    auto allowed = check_rights(live, changes_of(input, plan, dump->objects));
    const cluster::DiskPlanner planner(dump->objects);
    drain::Names tried;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (!allowed || !vm.moves_disks || !tried.insert(vm.vmi).second) {
                continue;
            }
            const auto disks = planner.plan(vm.vmi, input.task.request.disks.storage_class);
            const auto fit = planner.ledger().check(disks, vm.target.value_or(""));
            if (disks.verdict() == migration::Verdict::can &&
                fit.verdict() == migration::Verdict::can) {
                allowed = check_admission(
                    live, {.vm = vm.vmi, .disks = cluster::record_disks(disks, fit)});
                allowed = allowed ? allowed : fail(Error{allowed.error()}.within(vm.vmi));
            }
        }
    }
    return allowed;
}

bool is_confirmed(const Session& session) {
    session.tell("Type yes to start the drain:");
    std::string answer;
    return std::getline(std::cin, answer) && (trimmed(answer) == "yes" || trimmed(answer) == "y");
}

drain::Plan with_notes(drain::Plan plan, const DrainInput& input) {
    plan.notes.insert(plan.notes.begin(), input.notes.begin(), input.notes.end());
    return plan;
}

/// No VM is stopped, and no drain refused, for capacity that is about to return.
drain::Plan settled_plan(LiveCluster& live, const DrainInput& input, drain::Plan plan,
                         const migration::CpuMap* map) {
    const auto end = live.now() + drain::settling_time;
    while (plan.is_settling && std::ranges::any_of(plan.steps, &drain::Step::has_unmovable) &&
           live.now() < end) {
        live.pause(std::chrono::seconds{2});
        plan = drain::plan_task(*live.snapshot(), input.task, input.progress, map).value_or(plan);
    }
    return with_notes(std::move(plan), input);
}

drain::Event refusal_event(const drain::Plan& plan) {
    drain::Event out{.event = "finished",
                     .text = "nothing was changed",
                     .more = {{"exitCode", exit_code::cannot}}};
    if (plan.is_refused && plan.window && plan.window->steps == 0 && !plan.steps.empty()) {
        out.more["reason"] = drain::window_too_short;
    }
    return out;
}

int confirm_and_drain(Session& session, const DrainOptions& options, LiveCluster& live,
                      DrainInput input, const drain::Plan& plan) {
    survive_closed_pipes();
    DrainOutput output(session);
    if (session.for_people()) {
        static_cast<void>(session.show_text(drain_plan_text(plan, session.style())));
    } else {
        output.emit({.event = "plan", .more = {{"plan", drain_plan_json(plan)}}});
    }
    const auto allowed = plan.is_refused ? Status{} : check_changes(live, input, plan);
    if (!allowed) {
        return session.fail_with(Error{allowed.error()}.within("drain"));
    }
    if (plan.is_refused || (!options.yes && !is_confirmed(session))) {
        output.emit(refusal_event(plan));
        return exit_code::cannot;
    }
    drain::accept(input.task, plan);
    return run_drain(live, output, std::move(input.task),
                     {.text = options.exec, .writes_to_stderr = !session.for_people()},
                     session.map().value_or(nullptr));
}

int drain_command(Session& session, const DrainOptions& options) {
    const auto checked = check_drain_arguments(session, options);
    const auto settings =
        checked ? drain_settings(options, session.clock()) : fail(checked.error());
    session.expect(needs::question(needs::placement_kinds(needs::all_nodes)));
    const auto map = settings ? session.map() : fail(settings.error());
    LiveCluster live(session);
    const auto parts = drain::drain_parts(/*plans_disks=*/true);  // Also for the fixes.
    auto dump = map ? session.objects_of_places(parts) : fail(map.error());
    auto input =
        dump ? drain_input(session, options, *settings, dump->objects) : fail(dump.error());
    auto plan =
        input ? drain::plan_task(*dump, input->task, input->progress, *map) : fail(input.error());
    if (!plan) {
        return session.fail_with(std::move(plan.error()).within("drain"));
    }
    if (options.dry_run) {
        return session.show(with_notes(*plan, *input), &drain_plan_json, &drain_plan_text,
                            plan_exit_code(*plan));
    }
    if (const auto gaps = session.input_gaps(); !gaps.empty()) {
        return session.fail_with(
            {Errc::refused, fmt::format("drain: {}; nothing was changed", gaps.front().text)});
    }
    if (auto connected = live.connect(std::move(*dump), parts); !connected) {
        return session.fail_with(std::move(connected.error()).within("drain"));
    }
    const auto settled = settled_plan(live, *input, std::move(*plan), *map);
    return confirm_and_drain(session, options, live, std::move(*input), settled);
}

void add_gate_flags(CLI::App& command, DrainOptions& options) {
    command.add_flag("--reboot", options.reboot,
                     "with --all, wait for a new boot ID after each command");
    command.add_flag("--no-reboot", options.no_reboot,
                     "with --all, the command never reboots the node");
    command
        .add_option(
            "--settle", options.settle,
            "with --all, go on if a node stays ready for this long without a reboot (default: 2m)")
        ->type_name("DURATION");
    command
        .add_option("--upgraded", options.upgraded,
                    "with --all, do not repeat the failed command of these nodes")
        ->type_name("NODE")
        ->delimiter(',');
    command.add_option("--waive", options.waive, "only warn at these gates; the plan lists them")
        ->type_name("GATE")
        ->delimiter(',')
        ->allow_extra_args(false);
}

}  // namespace

void add_drain_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "drain",
         .group = Group::everyday,
         .summary = "Move all VMs off nodes, or upgrade all nodes in turn",
         .examples = "  scoutctl drain n1 --dry-run\n"
                     "  scoutctl drain n1 n2 --stop shop/gpu-1 --yes\n"
                     "  scoutctl drain --all -l pool=a --exec './upgrade.sh \"$SCOUT_NODE\"'\n"},
        drain_command);
    add_run_flags(command, options.run);
    add_dry_run_flag(command, options.dry_run, "only show the plan");
    command.add_flag("-y,--yes", options.yes, "do not ask before the first change");
    add_rehearsal_flags(command, options.choices);
    command.add_flag("--evict-pods", options.evict_pods, "also evict the other pods");
    command.add_flag("--all", options.all, "drain, upgrade and undrain all nodes in turn");
    commands.add_node_filter_option(command);
    command
        .add_option("--exec", options.exec,
                    "with --all, the shell command that upgrades the node $SCOUT_NODE")
        ->type_name("COMMAND");
    add_gate_flags(command, options);
    commands.add_namespace_option(command);
    commands.add_source_options(command);
}

}  // namespace scout::cli
