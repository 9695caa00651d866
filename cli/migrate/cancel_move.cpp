// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/cancel_move.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cli/backend/api_server.h"
#include "cli/backend/labelled_objects.h"
#include "cli/backend/run_task.h"
#include "cli/drain/live_cluster.h"
#include "cli/migrate/move_disks.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/printed_commands.h"
#include "cli/session/session.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "drain/disks/view.h"
#include "drain/lookup.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct CancelledMoves {
    std::string vmi;
    cluster::MovesCancelled done;
    bool volumes_pending = false;
};

json::value cancelled_json(const CancelledMoves& answer) {
    auto object = json_answer();
    object["vmi"] = json_text(answer.vmi);
    object["migrations"] = json_list(answer.done.moves);
    object["mark"] = answer.done.mark;
    object["targetPod"] = nullptr;
    object["waitingTargetPod"] = json_text_or_null(answer.done.target_pod);
    if (answer.volumes_pending) {
        object["volumesPending"] = true;
    }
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
        out += fmt::format(
            "  KubeVirt aborts the migration once it starts. If it never starts, make sure that "
            "the guest is not being copied to the target pod {} and does not run there, then "
            "delete that pod.\n",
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

/// Deleting its migrations does not end a volume migration. Returns whether the VM has one.
bool warn_of_volume_migration(const Session& session, const std::string& vm,
                              const json::value& object) {
    const bool is_pending = drain::disks::has_condition(object, "VolumesChange") ||
                            drain::disks::has_condition(object, "ManualRecoveryRequired");
    if (is_pending) {
        session.tell(
            fmt::format("warning: {} has a volume migration that this command does not take back. "
                        "Its new claims are incomplete, and KubeVirt may begin the copy again. "
                        "Before you restart the VM or change its claims, run: {}",
                        vm, printed_commands(session.input()).query("why " + shell_word(vm))));
    }
    return is_pending;
}

Result<std::string> qualified_vm_name(Session& session, const std::string& vm) {
    auto name = session.vm(vm);
    if (!name) {
        return name;
    }
    if (name->find('/') == std::string::npos) {
        name->insert(0, session.default_ns() + "/");
    }
    const auto slash = name->find('/');
    if (slash == 0 || slash + 1 == name->size()) {
        return fail(Errc::invalid, fmt::format("expected NAME or NAMESPACE/NAME, found '{}'", vm));
    }
    return name;
}

}  // namespace

int cancel_moves(Session& session, const std::string& vm) {
    const auto fail_with = [&session](Error error) {
        return session.fail_with(std::move(error).within("migrate --cancel"));
    };
    const auto name = qualified_vm_name(session, vm);
    if (!name) {
        return fail_with(name.error());
    }
    LiveCluster live(session);
    if (const auto connected = live.connect(); !connected) {
        return session.fail_with(connected.error());
    }
    const auto [ns, own] = drain::object_name(*name);
    const auto object = live.find("VirtualMachine", ns, own);
    if (const auto code =
            cancel_disk_move(session, live, object, cancelled_json({.vmi = *name, .done = {}}))) {
        return *code;
    }
    // The right to read the VM is optional.
    const bool is_pending = warn_of_volume_migration(
        session, *name, object.is_null() ? live.find("VirtualMachineInstance", ns, own) : object);
    auto& server = live.server();
    cluster::MoveCalls calls(server.client);
    auto done = run_task(server.loop, calls.cancel(ns, own));
    const bool any = done && (done->mark || !done->moves.empty());
    if (!any && !vm.ends_with(*name) && (done || done.error().error.code == Errc::not_found)) {
        if (const auto meant = vmis_meant_instead(server, *name, own); !meant.empty()) {
            return fail_with({Errc::not_found, fmt::format("no VMI {}; did you mean {}?", *name,
                                                           cluster::first_names(meant))});
        }
    }
    if (!done) {
        return fail_with(done.error().error);
    }
    return session.show(
        CancelledMoves{.vmi = *name, .done = *std::move(done), .volumes_pending = is_pending},
        &cancelled_json, &cancelled_text, any ? exit_code::can : exit_code::cannot);
}

}  // namespace scout::cli
