// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/cancel_move.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/backend/api_server.h"
#include "cli/backend/labelled_objects.h"
#include "cli/backend/run_task.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/session.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"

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
        fmt::format("{}: {} (VM {})\n", paint("cancelled", Tone::good, style.colour),
                    moves.empty() ? "no migration was in progress" : shown(migration::join(moves)),
                    shown(answer.vmi));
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

/// The other VMIs that are called `name`, if `vm` itself does not exist and the user may list VMIs.
std::vector<std::string> vmis_meant_instead(ApiServer& server, const std::string& vm,
                                            const std::string& name) {
    constexpr std::chrono::seconds timeout{10};
    const auto vmis =
        list_labelled(server, kube::resources::virtual_machine_instances(), {}, timeout)
            .value_or(LabelledObjects{});
    std::vector<std::string> names;
    for (const auto& vmi : vmis) {
        if (vmi.meta.name == name) {
            names.push_back(cluster::full_name(vmi.meta));
        }
    }
    return std::ranges::count(names, vm) > 0 ? std::vector<std::string>{} : names;
}

}  // namespace

int cancel_moves(Session& session, const std::string& vm) {
    const auto fail_with = [&session](Error error) {
        return session.fail_with(std::move(error).within("migrate --cancel"));
    };
    auto name = session.vm(vm);
    if (!name) {
        return fail_with(name.error());
    }
    if (name->find('/') == std::string::npos) {
        name->insert(0, session.default_ns() + "/");
    }
    const auto slash = name->find('/');
    if (slash == 0 || slash + 1 == name->size()) {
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
    const bool any = done && (done->mark || !done->moves.empty());
    if (!any && !vm.ends_with(*name) && (done || done.error().error.code == Errc::not_found)) {
        if (const auto meant = vmis_meant_instead(server, *name, name->substr(slash + 1));
            !meant.empty()) {
            return fail_with({Errc::not_found, fmt::format("no VMI {}; did you mean {}?", *name,
                                                           cluster::first_names(meant))});
        }
    }
    if (!done) {
        return fail_with(done.error().error);
    }
    return session.show(CancelledMoves{.vmi = *name, .done = *std::move(done)}, &cancelled_json,
                        &cancelled_text, any ? exit_code::can : exit_code::cannot);
}

}  // namespace scout::cli
