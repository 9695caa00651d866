// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/make_move.h"

#include <algorithm>
#include <utility>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/migrate/forecast_output.h"
#include "cli/migrate/move_output.h"
#include "cli/output/text.h"
#include "cli/session/printed_commands.h"
#include "cli/session/session.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/migrate/move_object.h"

namespace scout::cli {
namespace {

/// What is sent to the API server.
struct Sent {
    std::string body;
    /// Why labels, which KubeVirt alone obeys, are not enough; empty: they are.
    std::string needs_term;
};

Sent object_of(migration::MoveRequest asked, const std::string& manifest,
               const cluster::Objects& objects) {
    const std::string path{asked.term_path};
    if (!manifest.empty()) {
        return {.body = cluster::move_object(manifest),
                .needs_term =
                    asked.wish.term ? path + ": KubeVirt accepts only key=value selectors" : ""};
    }
    auto labels = cluster::as_added_selector(asked.wish, objects.nodes);
    if (!labels) {
        return {.body = cluster::move_object(asked),
                .needs_term = path + ": " + labels.error().message};
    }
    asked.wish = {.added = *std::move(labels)};
    return {.body = cluster::move_object(asked), .needs_term = {}};
}

/// Where nobody knows terms one would be let fall, and the VM go anywhere.
Status ensure_obeyed(ApiServer& server, const std::string& space, Sent& sent) {
    if (sent.needs_term.empty()) {
        return {};
    }
    cluster::MoveCalls calls(server.client);
    const auto rehearsed = run_task(server.loop, calls.rehearse(space, sent.body));
    if (!rehearsed) {
        return fail(rehearsed.error().error);
    }
    if (!rehearsed->added_node_selector.find(migration::sentinel_key)) {
        return fail(Errc::refused,
                    sent.needs_term +
                        "; virt-scout's webhooks, which enforce other selectors, are not in this "
                        "cluster (MutatingWebhookConfiguration virt-scout-target)");
    }
    sent.body = cluster::with_sentinel(sent.body);
    return {};
}

FollowedMove follow(Session& session, ApiServer& server, const kube::Migration& move) {
    const bool aloud = session.for_people();
    const auto tell = [&session, aloud](const MoveNews& news) {
        if (aloud && !news.progress.ended) {
            static_cast<void>(session.show_text(progress_text(news)));
        }
    };
    return MoveFollower(server.transport, session.clock(), server.loop, move, tell).run();
}

int exit_code_of(const MadeMove& move) {
    if (!move.end) {
        return exit_code::can;
    }
    if (move.end->interrupted || !move.end->lost.empty()) {
        return exit_code::unknown;
    }
    return move.end->progress.moved ? exit_code::can : exit_code::cannot;
}

}  // namespace

int make_move(Session& session, const cluster::Objects& objects, const std::string& manifest,
              migration::MoveRequest asked, cluster::MoveForecast forecast, bool wait) {
    // A manifest need not name its namespace.
    const auto space =
        asked.space.empty() ? forecast.vmi.substr(0, forecast.vmi.find('/')) : asked.space;
    auto sent = object_of(std::move(asked), manifest, objects);
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return session.fail_with(Error{access.error()}.within("migrate"));
    }
    // Before anything is made, where somebody reads along.
    if (session.for_people() &&
        session.show_text(move_forecast_text(forecast, session.style())) != exit_code::can) {
        return exit_code::error;
    }
    ApiServer server(*access, session.clock());
    if (auto obeyed = ensure_obeyed(server, space, sent); !obeyed) {
        return session.fail_with(std::move(obeyed.error()).within("migrate"));
    }
    cluster::MoveCalls calls(server.client);
    const auto made = run_task(server.loop, calls.make(space, std::move(sent.body)));
    if (!made) {
        return session.fail_with(Error{made.error().error}.within("migrate"));
    }
    MadeMove answer{.forecast = std::move(forecast),
                    .name = made->meta.space.str() + "/" + made->meta.name,
                    .end = std::nullopt,
                    .commands = printed_commands(session.input())};
    if (wait) {
        if (session.for_people()) {
            static_cast<void>(session.show_text("created migration " + shown(answer.name) + "\n"));
        }
        answer.end = follow(session, server, *made);
    }
    return session.show(answer, exit_code_of(answer));
}

}  // namespace scout::cli
