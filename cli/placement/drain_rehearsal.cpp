// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/drain_rehearsal.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "cli/backend/offline.h"
#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/drain_tables.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/printed_commands.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/shutdown_harm.h"

namespace scout::cli {
namespace {

Status check_drained_nodes(const std::vector<std::string>& nodes) {
    if (nodes.size() > 1 && nodes[0].find('/') == std::string::npos &&
        node_name(nodes[0] + "/x") == "x") {
        return fail(Errc::invalid, fmt::format("unexpected argument '{1}'; did you mean '{0}/{1}'?",
                                               nodes[0], nodes[1]));
    }
    NameSet seen;
    for (const auto& node : nodes) {
        if (!seen.insert(node_name(node)).second) {
            return fail(Errc::invalid, fmt::format("node '{}' is named twice", node_name(node)));
        }
    }
    return {};
}

Result<rehearsal::Options> rehearsal_options(Session& session, const DrainPlanOptions& options,
                                             const cluster::Objects& objects,
                                             const migration::CpuMap* map) {
    auto choices = resolve_choices(session, objects, options.choices);
    if (!choices) {
        return fail(std::move(choices.error()).within("drain-plan"));
    }
    rehearsal::Options chosen{.is_upgrade = options.all,
                              .choices = std::move(*choices),
                              .missing = missing_drain_input(session),
                              .commands = printed_commands(session.input())};
    chosen.nodes.resize(options.nodes.size());
    std::ranges::transform(options.nodes, chosen.nodes.begin(), node_name);
    const auto filter = session.node_filter();
    if (!filter) {
        return fail(filter.error());
    }
    if (const auto& names = filter->names; names) {
        if (names->empty()) {
            return fail(Errc::not_found, fmt::format("no node matches --selector '{}'",
                                                     session.input().selection.selector));
        }
        chosen.nodes.assign(names->begin(), names->end());
    }
    if (options.after) {
        auto upgraded = load_host(*options.after, map);
        if (!upgraded) {
            return fail(Error{upgraded.error()}.within("--after"));
        }
        chosen.after = std::move(upgraded->host.documents.profile);
    }
    return chosen;
}

/// The severities are those of the same findings in `check`.
int drain_code(rehearsal::Verdict verdict, bool warns, bool informs,
               const DrainPlanOptions& options) {
    const auto level = options.fail_on.value_or("error");
    if ((verdict == rehearsal::Verdict::blocks && level != "never") ||
        (warns && level == "warning") || ((warns || informs) && level == "info")) {
        return exit_code::cannot;
    }
    return verdict == rehearsal::Verdict::unknown ? exit_code::unknown : exit_code::can;
}

int rehearsed_code(const rehearsal::Rehearsal& answer, const DrainPlanOptions& options) {
    return drain_exit_code(answer, options);
}

int rehearsed_code(const rehearsal::Failover& answer, const DrainPlanOptions& options) {
    return drain_code(answer.verdict, false, false, options);
}

template <class Answer>
int show_rehearsed(Session& session, const DrainPlanOptions& options, Result<Answer> answer) {
    if (!answer) {
        return session.fail_with(Error{answer.error()}.within("drain-plan"));
    }
    // A missing node could also free a blocker.
    if (session.style().incomplete) {
        answer->verdict = rehearsal::Verdict::unknown;
    }
    const auto as_json = [](const Answer& each) {
        return boost::json::parse(rehearsal::to_json(each));
    };
    const auto as_table = [](const Answer& each, const TableStyle& style) {
        return rehearsal_table(each, style);
    };
    return session.show(
        *answer, as_json, as_table,
        session.style().incomplete ? exit_code::unknown : rehearsed_code(*answer, options));
}

}  // namespace

Result<cluster::Dump> read_drain_objects(Session& session, const DrainPlanOptions& options) {
    if (options.fail && options.measure) {
        return fail(Errc::invalid, "--measure cannot be used with --fail, which migrates no VM");
    }
    cluster::Parts more{cluster::Part::drains, cluster::Part::guard, cluster::Part::budgets,
                        cluster::Part::disks};
    if (options.all) {
        more.add(cluster::Part::pools);
    }
    if (!options.choices.stop.empty() || !options.choices.skip.empty()) {
        more.add(cluster::Part::idle_vms);
    }

    auto dump = session.objects_of_places(more);
    if (dump && !options.fail) {
        const auto node = options.nodes.size() == 1 ? node_name(options.nodes[0]) : std::string{};
        if (auto added = add_dirty_rates(session, options.measure, node, dump->objects); !added) {
            return fail(std::move(added.error()));
        }
    }
    return dump;
}

std::vector<std::string> missing_drain_input(const Session& session) {
    if (session.style().incomplete) {
        return {"the input is incomplete"};
    }
    return {};
}

int drain_exit_code(const rehearsal::Rehearsal& answer, const DrainPlanOptions& options) {
    const auto deletes_pods =
        std::ranges::count(answer.warnings, "pod-lost", &rehearsal::Warning::code);
    const auto notes = std::ranges::count_if(answer.warnings, &rehearsal::Warning::is_note);
    const bool stops_vms = std::ranges::any_of(answer.shutdowns, &rehearsal::Shutdown::forced) ||
                           std::ranges::any_of(answer.shutdowns, rehearsal::harms_disk);
    return drain_code(
        stops_vms ? rehearsal::Verdict::blocks : answer.verdict,
        !answer.shutdowns.empty() || std::ssize(answer.warnings) > deletes_pods + notes,
        deletes_pods > 0, options);
}

bool needs_rehearsal(const rehearsal::Choices& choices) {
    return choices.max_unavailable || choices.surge || !choices.platform.empty() ||
           choices.drain_deadline || choices.node_time || choices.window ||
           choices.stop_unmovable || !choices.stop.empty() || !choices.skip.empty();
}

Status check_drain_options(const DrainPlanOptions& options, const DumpRequest& input) {
    if (const auto level = options.fail_on.value_or("error");
        level != "error" && level != "warning" && level != "info" && level != "never") {
        return fail(
            Errc::invalid,
            fmt::format("--fail-on must be error, warning, info or never, found '{}'", level));
    }
    const bool named = !options.nodes.empty();
    const bool selects = !input.selection.selector.empty();
    if (options.fail) {
        if (named || options.all || selects || options.after || needs_rehearsal(options.choices) ||
            !options.choices.ignored_budgets.empty() || options.choices.disks.move) {
            return fail(
                Errc::invalid,
                "--fail cannot be used with NODE, --all, --selector, --after, --move-disks, "
                "or another option that describes an upgrade");
        }
        return check_choices(options.choices);
    }
    if (selects && !options.all) {
        return fail(Errc::invalid, "--selector needs --all");
    }
    if (named == options.all) {
        return fail(Errc::invalid, named ? "expected NODE or --all, found both"
                                         : "NODE is required, unless --all or --fail is given; "
                                           "put it before --stop and --skip");
    }
    if (auto checked = check_choices(options.choices); !checked) {
        return checked;
    }
    if (options.after == standard_input && std::ranges::count(input.paths, standard_input) > 0) {
        return fail(Errc::invalid, "--after and --from cannot both read stdin");
    }
    return check_drained_nodes(options.nodes);
}

int rehearse_drains(Session& session, const DrainPlanOptions& options) {
    auto kinds = needs::placement_kinds(needs::all_nodes);
    if (!options.fail) {
        kinds.push_back({.kind = "PodDisruptionBudget"});
    }
    session.expect(needs::question(std::move(kinds)));
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    const auto dump = read_drain_objects(session, options);
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("drain-plan"));
    }
    if (options.fail) {
        const auto node = *options.fail == "any" ? std::string{} : node_name(*options.fail);
        return show_rehearsed(
            session, options,
            rehearsal::fail_node(dump->objects, node, *map, missing_drain_input(session),
                                 printed_commands(session.input())));
    }
    const auto chosen = rehearsal_options(session, options, dump->objects, *map);
    if (!chosen) {
        return session.fail_with(chosen.error());
    }
    Progress progress(session.waits_for(), session.progress());
    auto answer = rehearsal::rehearse(dump->objects, *chosen, *map);
    progress.end();
    return show_rehearsed(session, options, std::move(answer));
}

}  // namespace scout::cli
