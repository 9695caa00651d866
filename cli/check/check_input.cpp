// SPDX-License-Identifier: Apache-2.0
#include "cli/check/check_input.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "cli/evacuation/protection_targets.h"
#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/session/printed_commands.h"
#include "fleet/dump_fleet.h"
#include "rehearsal/procedure.h"

namespace scout::cli {
namespace {

/// What an aggregator adds to the objects. Each is empty if it did not answer.
struct AggregatorAnswers {
    std::optional<PressureListing> pressure;
    std::optional<ProtectionListing> protection;
};

CommandNeeds check_needs() {
    auto kinds = needs::placement_kinds(needs::all_nodes);
    kinds.insert(kinds.end(), {needs::any_policies,
                               needs::any_events,
                               {.kind = "VirtualMachine"},
                               {.kind = "PodDisruptionBudget"},
                               {.kind = "ScoutConfig"}});
    return needs::question(std::move(kinds));
}

AggregatorAnswers ask_aggregator(Session& session, CheckInput& input) {
    auto aggregator = session.cluster_aggregator();
    const bool of_cluster = aggregator.has_value();
    if (!of_cluster && !session.reads_objects()) {
        aggregator = session.fleet();
    }
    auto pressure = aggregator ? (*aggregator)->pressure({}) : fail(aggregator.error());
    if (!pressure && !session.reads_objects()) {
        input.missing.push_back("the aggregator did not answer: " + pressure.error().message);
    }
    if (!pressure || !pressure->hears_agents) {
        return {};
    }
    AggregatorAnswers answers{.pressure = std::move(*pressure), .protection = {}};
    if (of_cluster) {
        if (auto protection = (*aggregator)->protection({})) {
            answers.protection = std::move(*protection);
        }
    }
    return answers;
}

/// Reads the objects that decide placement, and the records of what happened.
Status read_check_objects(Session& session, CheckInput& input, bool needs_plugins) {
    auto parts = cluster::health_parts.with(cluster::guard_parts)
                     .with({cluster::Part::drains, cluster::Part::pools});
    if (needs_plugins) {
        parts.add(cluster::Part::plugins);
    }
    if (needs_plugins && session.asks_live()) {
        auto wanted = check_needs();
        wanted.objects.kinds.push_back({.kind = "Plugin"});
        session.expect(std::move(wanted));
    }
    auto dump = session.objects_of_places(parts);
    if (!dump) {
        return fail(std::move(dump.error()));
    }
    input.dump = std::move(*dump);
    for (auto& gap : session.input_gaps()) {
        input.missing.push_back(std::move(gap.text));
    }
    session.ignore_gaps();  // They are findings now.
    return {};
}

Status evaluate_fleet(AggregatorAnswers answers, CheckInput& input) {
    const auto own =
        fleet::open_dump(std::move(input.dump),
                         {.machine_type = {}, .layer = {}, .map = input.map, .needs_nodes = false},
                         [](std::string_view /*line*/) {});
    if (!own) {
        return fail(own.error());
    }
    input.labels = (*own)->check_labels();
    input.pressure = answers.pressure ? std::move(*answers.pressure)
                                      : (*own)->pressure({}).value_or(PressureListing{});
    input.protection = answers.protection ? std::move(*answers.protection)
                                          : (*own)->protection({}).value_or(ProtectionListing{});
    input.dump = (*own)->take_dump();
    return {};
}

/// Keeps only what findings are made from, because the rehearsal needs the memory.
void assess_and_release(CheckInput& input, CheckUse use) {
    input.assessment = assess::assess(input.dump, input.dump.latest, input.commands);
    auto& subjects = input.assessment.subjects;
    std::erase_if(subjects, [use](const assess::Subject& each) {
        return use == CheckUse::report && each.problems.empty() &&
               each.state != assess::State::unknown;
    });
    subjects.shrink_to_fit();
    auto& records = input.dump.records;
    for (auto* statuses : {&records.claims, &records.data_volumes}) {
        statuses->clear();
        statuses->shrink_to_fit();
    }
}

/// Errors: the choices do not fit the cluster.
Status rehearse(CheckInput& input, const rehearsal::Choices& choices) {
    const auto& objects = input.dump.objects;
    if (const auto procedure = rehearsal::procedure_of(objects, choices, true); !procedure) {
        return fail(procedure.error());
    }
    auto failover = rehearsal::fail_node(objects, {}, input.map, input.missing, input.commands);
    auto drain = rehearsal::rehearse(
        objects, {.choices = choices, .missing = input.missing, .commands = input.commands},
        input.map);
    if (drain && failover) {
        input.drain = std::move(*drain);
        input.failover = std::move(*failover);
        return {};
    }
    input.drain.verdict = input.failover.verdict = rehearsal::Verdict::unknown;
    input.drain.unknowns.push_back(drain ? failover.error().message : drain.error().message);
    return {};
}

Result<CheckInput> start_check_input(Session& session) {
    session.expect(check_needs());
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    CheckInput input;
    input.map = *map;
    input.ns = session.input().selection.ns;
    input.commands = printed_commands(session.input());
    return input;
}

}  // namespace

Result<CheckInput> read_check_input(Session& session, const rehearsal::Choices& choices,
                                    bool measure, CheckUse use) {
    auto started = start_check_input(session);
    if (!started) {
        return started;
    }
    auto input = std::move(*started);
    auto answers = ask_aggregator(session, input);
    if (auto read = read_check_objects(session, input, !answers.protection); !read) {
        return fail(std::move(read.error()));
    }
    if (auto added = add_dirty_rates(session, measure, {}, input.dump.objects); !added) {
        return fail(std::move(added.error()));
    }
    Progress progress("evaluating the cluster", session.progress());
    assess_and_release(input, use);
    // It needs the most memory, so it runs before other results are held.
    if (auto rehearsed = rehearse(input, choices); !rehearsed) {
        return fail(std::move(rehearsed.error()));
    }
    if (auto evaluated = evaluate_fleet(std::move(answers), input); !evaluated) {
        return fail(std::move(evaluated.error()));
    }
    input.reach = cluster::reach_of_all(input.dump.objects, input.map);
    check_targets(input.protection, input.dump, input.reach);
    progress.end();
    return input;
}

Result<CheckInput> read_upgrade_input(Session& session, bool measure) {
    auto input = start_check_input(session);
    if (auto read = input ? read_check_objects(session, *input, false) : Status{}; !read) {
        return fail(std::move(read.error()));
    }
    if (auto added = input ? add_dirty_rates(session, measure, {}, input->dump.objects) : Status{};
        !added) {
        return fail(std::move(added.error()));
    }
    return input;
}

}  // namespace scout::cli
