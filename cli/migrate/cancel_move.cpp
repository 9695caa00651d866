// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/cancel_move.h"

#include <utility>

#include <fmt/format.h>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/session.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/model/find_vmi.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct CancelledMoves {
    std::string vmi;
    cluster::MovesCancelled done;
};

json::value cancelled_json(const CancelledMoves& answer) {
    auto object = json_answer();
    object["vmi"] = json_text(answer.vmi);
    object["migrations"] = json_list(answer.done.moves);
    object["mark"] = answer.done.mark;
    object["targetPod"] = json_text_or_null(answer.done.target_pod);
    return object;
}

std::string cancelled_text(const CancelledMoves& answer, const TableStyle& style) {
    const auto& [moves, mark, target] = answer.done;
    if (moves.empty() && !mark) {
        return fmt::format("no migration of {} is in progress\n", shown(answer.vmi));
    }
    auto out =
        fmt::format("{}: {}\n", paint("cancelled", Tone::good, style.colour),
                    moves.empty() ? "no migration was in progress" : shown(migration::join(moves)));
    if (mark) {
        out +=
            "  KubeVirt no longer evacuates the VM; another eviction would start the evacuation "
            "again\n";
    }
    if (!target.empty()) {
        out += fmt::format("  deleted the target pod {}, because nothing else would stop it\n",
                           shown(target));
    }
    return out;
}

/// NAMESPACE/NAME. A name without a namespace finds the same VM as it does for `migrate`, which
/// takes a list of the cluster's VMIs.
Result<std::string> vm_to_cancel(Session& session, const std::string& text) {
    auto name = session.vm(text);
    if (!name || name->find('/') != std::string::npos) {
        return name;
    }
    const auto objects = session.objects();
    if (!objects) {
        return fail(objects.error());
    }
    const auto vmi = cluster::find_vmi(*objects, session.vm(text).value_or(*name));
    if (!vmi) {
        return fail(vmi.error());
    }
    return cluster::full_name((*vmi)->meta);
}

}  // namespace

int cancel_moves(Session& session, const std::string& vm) {
    const auto fail_with = [&session](Error error) {
        return session.fail_with(std::move(error).within("migrate --cancel"));
    };
    const auto name = vm_to_cancel(session, vm);
    if (!name) {
        return fail_with(name.error());
    }
    const auto slash = name->find('/');
    if (slash == std::string::npos || slash == 0 || slash + 1 == name->size()) {
        return fail_with(
            {Errc::invalid, fmt::format("expected NAME or NAMESPACE/NAME, found '{}'", vm)});
    }
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return session.fail_with(access.error());
    }
    ApiServer server(*access, session.clock());
    cluster::MoveCalls calls(server.client);
    auto done =
        run_task(server.loop, calls.cancel(name->substr(0, slash), name->substr(slash + 1)));
    if (!done) {
        return fail_with(done.error().error);
    }
    const bool any = done->mark || !done->moves.empty();
    return session.show(CancelledMoves{.vmi = *name, .done = *std::move(done)}, &cancelled_json,
                        &cancelled_text, any ? exit_code::can : exit_code::cannot);
}

}  // namespace scout::cli
