// SPDX-License-Identifier: Apache-2.0
#include "cli/describe/overview.h"

#include <optional>
#include <utility>

#include "cli/session/printed_commands.h"
#include "fleet/dump_fleet.h"

namespace scout::cli {

std::optional<GuestsAnswer> reported_guests(Session& session, const check::Scope& scope) {
    const auto aggregator = session.optional_aggregator(scope.ns);
    if (!aggregator || !*aggregator) {
        return std::nullopt;
    }
    auto answer = (*aggregator)->guests(scope.node);
    session.note_aggregator(answer);
    return answer ? std::optional{std::move(*answer)} : std::nullopt;
}

Result<cluster::Dump> read_overview(Session& session, cluster::Parts parts) {
    if (const auto aggregator = session.optional_aggregator(); !aggregator) {
        return fail(aggregator.error());
    }
    if (const auto map = session.map(); !map) {
        return fail(map.error());
    }
    return session.read_parts(parts);
}

check::Evaluation make_overview(Session& session, cluster::Dump dump, const check::Scope& scope,
                                const std::optional<GuestsAnswer>& guests) {
    const auto* map = session.map().value_or(nullptr);
    if (guests) {
        fleet::add_running_cpus(dump, guests->guests, map);
    }
    check::Reported reported;
    if (const auto aggregator = session.optional_aggregator(scope.ns); aggregator && *aggregator) {
        auto answer = (*aggregator)->protection({.vms = {}, .node = scope.node});
        session.note_aggregator(answer);
        if (answer) {
            reported.protection = std::move(*answer);
        }
    }
    return check::Evaluation({.dump = std::move(dump),
                              .map = map,
                              .commands = printed_commands(session.input()),
                              .scope = scope},
                             std::move(reported));
}

Tone tone_of(assess::State state) {
    if (state == assess::State::healthy) {
        return Tone::good;
    }
    return state == assess::State::problem ? Tone::bad : Tone::doubtful;
}

}  // namespace scout::cli
