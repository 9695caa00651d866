// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "cli/diagnosis/why_details.h"
#include "cli/output/progress.h"
#include "cli/output/text.h"
#include "cli/session/printed_commands.h"
#include "cli/session/request.h"
#include "cli/session/session.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/diagnosis/start_failure.h"
#include "cluster/diagnosis/stuck_moves.h"
#include "kube/client/resource.h"
#include "kube/json/timestamps.h"

/// Commands that look back: `stuck` and `why`.
namespace scout::cli {
namespace {

/// Also where there is none: an API server says so, a dump does not.
bool has_read_moves(const cluster::RecordDump& dump, bool is_live) {
    const auto kind = kube::display_name(kube::resources::migrations());
    return !dump.records.moves.empty() ||
           (is_live && std::none_of(dump.left_out.begin(), dump.left_out.end(),
                                    [&kind](const auto& each) { return each.place == kind; }));
}

int show_move(Session& session, cluster::MoveStory story) {
    return session.show(with_node_reasons(session, MoveWhy{.story = std::move(story)}));
}

/// "vmim/NAME" may also be a VM in a namespace called vmim. The VM comes first.
int why_by_aggregator(Session& session, const Request& request) {
    const auto move = cluster::parse_move_name(request.subject);
    if (!move || move->ns.empty()) {
        auto fleet = session.fleet();
        if (!fleet) {
            return session.fail_with(std::move(fleet.error()).within("why"));
        }
        const auto story = [&session, &fleet, &request] {
            const Progress progress(session.waits_for(), session.progress());
            return (*fleet)->why(request.subject);
        }();
        if (story) {
            return session.show(with_node_reasons(session, VmWhy{.story = *story}));
        }
        if (!move) {
            return session.fail_with(story.error());
        }
    }
    const auto story = ask_about_move(session, *move);
    return story ? show_move(session, *story)
                 : session.fail_with(Error{story.error()}.within("why"));
}

}  // namespace

Result<std::optional<WallTime>> moment_of(const std::string& at) {
    if (at.empty()) {
        return std::optional<WallTime>{};
    }
    auto time = kube::parse_time(at);
    if (!time) {
        return fail(Errc::invalid,
                    "--at: expected a time as 2026-11-27T23:06:39Z, found '" + shown(at) + "'");
    }
    return time;
}

int run_stuck(Session& session, const Request& request) {
    session.expect(needs::question({needs::all_nodes, needs::all_vmis, needs::any_migrations,
                                    needs::any_pods, needs::any_events, needs::any_kubevirt}));
    const auto asked = moment_of(request.at);
    if (!asked) {
        return session.fail_with(asked.error());
    }
    auto dump = session.records();
    if (!dump) {
        return session.fail_with(std::move(dump.error()).within("stuck"));
    }
    const auto at = asked->value_or(dump->moment);
    const bool moves_known = has_read_moves(*dump, session.asks_live());
    return session.show(StuckListing{
        .stuck =
            cluster::stuck_moves(dump->records, at, moves_known, printed_commands(session.input())),
        .at = at});
}

int run_why(Session& session, const Request& request) {
    session.expect(needs::question(
        {needs::any_vmis, needs::any_migrations, needs::any_pods, needs::any_events},
        request.subject));
    const auto asked = moment_of(request.at);
    if (!asked) {
        return session.fail_with(asked.error());
    }
    if (!session.reads_objects()) {
        return why_by_aggregator(session, request);
    }
    const auto dump = session.records();
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("why"));
    }
    const auto at = asked->value_or(dump->moment);
    const auto commands = printed_commands(session.input());
    auto story = cluster::find_story(dump->records, request.subject);
    if (story) {
        cluster::diagnose_moves(*story, dump->records, at, commands);
        VmWhy answer{.story = *story,
                     .not_started = cluster::diagnose_start(dump->records, story->vmi)};
        return session.show(with_node_reasons(session, std::move(answer)));
    }
    if (const auto name = cluster::parse_move_name(request.subject)) {
        const auto move = cluster::find_move_story(dump->records, *name, at, commands);
        return move ? show_move(session, *move) : session.fail_with(move.error());
    }
    auto error = story.error();
    if (error.code == Errc::not_found && session.asks_live()) {
        error.message +=
            "; what is gone from the API server the aggregator may know still: --aggregator kube:";
    }
    return session.fail_with(error);
}

}  // namespace scout::cli
