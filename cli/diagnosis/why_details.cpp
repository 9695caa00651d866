// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/why_details.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/vm_placement.h"
#include "fleet/dump_fleet.h"
#include "kube/client/decode_text.h"
#include "kube/client/query.h"
#include "kube/client/resource.h"

namespace scout::cli {
namespace {

bool lacks_node(const std::optional<migration::MoveDiagnosis>& diagnosis) {
    return diagnosis && diagnosis->cause == migration::MoveCause::no_node_fits;
}

/// `where` refuses every node for a VM that does not run yet; here only the other reasons matter.
/// A node without any is unknown, because the scheduler has refused it.
NodeReasons for_first_launcher(NodeReasons nodes) {
    using migration::ReasonCode;
    for (auto& each : nodes) {
        auto& reasons = each.comparison.reasons;
        std::erase_if(reasons,
                      [](const auto& reason) { return reason.code == ReasonCode::not_running; });
        if (std::ranges::all_of(reasons, [](const auto& reason) {
                return reason.code == ReasonCode::not_comparable;
            })) {
            each.comparison.verdict = migration::Verdict::unknown;
        }
    }
    return nodes;
}

NodeReasons reasons_of_aggregator(Session& session, const std::string& vm) {
    const auto aggregator = session.fleet();
    if (!aggregator) {
        return {};
    }
    auto placement =
        (*aggregator)
            ->where({.subject = {.kind = fleet::SubjectKind::guest, .name = vm, .node = {}},
                     .text = vm,
                     .described = std::nullopt},
                    {});
    return placement ? std::move(placement->nodes) : NodeReasons{};
}

/// `move`: the name of the migration, whose addedNodeSelector counts; empty for a VM's start.
NodeReasons reasons_by_node(Session& session, cluster::Dump& dump, const std::string& vm,
                            const std::string& move) {
    if (vm.empty()) {
        return {};
    }
    if (!session.reads_objects()) {
        return reasons_of_aggregator(session, vm);
    }
    const auto map = session.map();
    const auto vmi = cluster::find_vmi(dump.objects, vm);
    if (!map || !vmi) {
        return {};
    }
    if (const auto aggregator = session.cluster_aggregator(); aggregator && !(*vmi)->node.empty()) {
        const auto reported = (*aggregator)->guests((*vmi)->node.str()).value_or(GuestsAnswer{});
        fleet::add_running_cpus(dump, reported.guests, *map);
    }
    migration::MoveWish wish;
    for (const auto& each : dump.objects.migrations) {
        if (each.meta.name == move && each.meta.space == (*vmi)->meta.space) {
            wish.added = cluster::plain_labels(each.added_node_selector);
        }
    }
    return cluster::place_vmi(dump.objects, **vmi, *map, wish).nodes;
}

/// A pending migration without a known cause gets the reasons of `where`, if no node takes the VM.
NodeReasons reasons_for_move(Session& session, cluster::Dump& dump, const std::string& vm,
                             const cluster::PastMove& move) {
    if (lacks_node(move.diagnosis)) {
        return reasons_by_node(session, dump, vm, move.name);
    }
    if (move.phase != "Pending" || !move.diagnosis ||
        move.diagnosis->cause != migration::MoveCause::unknown) {
        return {};
    }
    auto nodes = reasons_by_node(session, dump, vm, move.name);
    const bool refused = std::ranges::all_of(nodes, [](const auto& each) {
        return each.comparison.verdict == migration::Verdict::cannot;
    });
    return refused ? std::move(nodes) : NodeReasons{};
}

Result<std::vector<kube::MoveRecord>> list_moves(Session& session, const cluster::MoveName& name) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }
    ApiServer server(*access, session.clock());
    const auto path = kube::collection_path(kube::resources::migrations(), name.ns) +
                      kube::Query{}.add("fieldSelector", "metadata.name=" + name.name).text();
    auto body = run_task(server.loop, server.client.get_path(path));
    if (!body) {
        return fail(body.error().error);
    }
    std::vector<kube::MoveRecord> moves;
    const auto take = [&moves](Result<kube::MoveRecord> move) -> Status {
        if (!move) {
            return fail(std::move(move.error()));
        }
        moves.push_back(std::move(*move));
        return {};
    };
    if (auto read = kube::decode_items(*body, &kube::decode_move_record, take); !read) {
        return fail(std::move(read.error()));
    }
    return moves;
}

}  // namespace

VmWhy with_node_reasons(Session& session, cluster::Dump& dump, VmWhy answer) {
    const auto* move = answer.troubled_move();
    if (lacks_node(answer.not_started)) {
        answer.nodes = for_first_launcher(reasons_by_node(session, dump, answer.story.vmi, {}));
    } else if (!answer.not_started && move != nullptr) {
        answer.nodes = reasons_for_move(session, dump, answer.story.vmi, *move);
    }
    return answer;
}

MoveWhy with_node_reasons(Session& session, cluster::Dump& dump, MoveWhy answer) {
    answer.nodes = reasons_for_move(session, dump, answer.story.vmi, answer.story.move);
    return answer;
}

Result<cluster::MoveStory> ask_about_move(Session& session, const cluster::MoveName& name) {
    if (!session.asks_cluster()) {
        return fail(Errc::invalid,
                    "this aggregator does not know migrations; use --live or --from");
    }
    cluster::Records records;
    auto moves = list_moves(session, name);
    if (!moves) {
        return fail(std::move(moves.error()));
    }
    records.moves = std::move(*moves);
    auto found = cluster::find_move_story(records, name, session.clock().wall(), {});
    if (!found) {
        return found;
    }
    const auto aggregator = session.fleet();
    const auto story = aggregator ? (*aggregator)->why(found->vmi)
                                  : Result<cluster::CauseStory>{fail(aggregator.error())};
    if (!story) {
        return fail(story.error());
    }
    const auto kept = std::ranges::find(story->moves, found->move.name, &cluster::PastMove::name);
    if (kept != story->moves.end() && kept->diagnosis && found->move.phase == "Failed") {
        found->move = *kept;
    } else if (found->move.phase != "Succeeded" && found->move.phase != "Failed") {
        return fail(Errc::invalid,
                    "the aggregator only diagnoses migrations that have ended; use --live");
    }
    return found;
}

}  // namespace scout::cli
