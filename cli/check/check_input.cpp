// SPDX-License-Identifier: Apache-2.0
#include "cli/check/check_input.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/printed_commands.h"
#include "rehearsal/procedure.h"

namespace scout::cli {
namespace {

CommandNeeds check_needs() {
    auto kinds = needs::placement_kinds(needs::all_nodes);
    kinds.insert(kinds.end(), {needs::any_policies,
                               needs::any_events,
                               {.kind = "VirtualMachine"},
                               {.kind = "PodDisruptionBudget"},
                               {.kind = "ScoutConfig"}});
    return needs::question(std::move(kinds));
}

check::Reported ask_aggregator(Session& session, check::Sources& input) {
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
    check::Reported answers{.pressure = std::move(*pressure), .protection = {}};
    if (of_cluster) {
        if (auto protection = (*aggregator)->protection({})) {
            answers.protection = std::move(*protection);
        }
    }
    return answers;
}

/// Reads the objects that decide placement, and the records of what happened.
Status read_check_objects(Session& session, check::Sources& input, bool needs_plugins,
                          bool measure) {
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    input.map = *map;
    input.ns = session.input().selection.ns;
    input.commands = printed_commands(session.input());
    auto parts = assess::assessed_parts.with({cluster::Part::pools, cluster::Part::disks});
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
    return add_dirty_rates(session, measure, {}, input.dump.objects);
}

/// Files need one object that the check reads. A cluster needs a node or a VMI.
Status expect_objects(const cluster::Dump& dump) {
    const auto is_in_files = [&dump](const cluster::NeededKind& each) {
        return dump.files > 0 && dump.kinds.contains(each.kind);
    };
    if (!dump.objects.nodes.empty() || !dump.objects.vmis.empty() ||
        std::ranges::any_of(check_needs().objects.kinds, is_in_files)) {
        return {};
    }
    if (dump.files > 0 && dump.kinds.empty() && !dump.left_out.empty()) {
        const auto& first = dump.left_out.front();
        return fail(Errc::invalid, "no object could be read: " + first.place + ": " + first.reason);
    }
    return fail(Errc::invalid,
                dump.files == 0
                    ? "found no usable Node objects"
                    : "expected Node objects (run 'scoutctl collect' to make a dump), found none");
}

}  // namespace

Result<std::unique_ptr<check::Evaluation>> read_check_input(Session& session,
                                                            const rehearsal::Choices& choices,
                                                            bool measure, check::Use use) {
    session.expect(check_needs());
    check::Sources sources{.use = use};
    auto reported = ask_aggregator(session, sources);
    const auto read = read_check_objects(session, sources, !reported.protection, measure);
    const auto usable = read ? expect_objects(sources.dump) : read;
    const auto chosen =
        usable ? resolve_choices(session, sources.dump.objects, choices) : fail(usable.error());
    const auto procedure = chosen ? rehearsal::procedure_of(sources.dump.objects, *chosen, true)
                                  : fail(chosen.error());
    if (!procedure) {
        return fail(procedure.error());
    }
    sources.choices = *chosen;
    const Progress progress("rehearsing drains and failover", session.progress());
    auto evaluation = std::make_unique<check::Evaluation>(std::move(sources), std::move(reported));
    evaluation->rehearse_first();
    return evaluation;
}

Result<std::unique_ptr<check::Evaluation>> read_upgrade_input(Session& session, bool measure) {
    session.expect(check_needs());
    check::Sources sources{.use = check::Use::counts};
    if (auto read = read_check_objects(session, sources, false, measure); !read) {
        return fail(std::move(read.error()));
    }
    return std::make_unique<check::Evaluation>(std::move(sources));
}

}  // namespace scout::cli
