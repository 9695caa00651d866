// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "cli/drain/drain_output.h"
#include "cli/drain/drain_run.h"
#include "cli/drain/live_cluster.h"
#include "cli/drain/processes.h"
#include "cli/drain/rights.h"
#include "cli/drain/run_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cli/session/session.h"
#include "cluster/model/objects.h"
#include "drain/open_moves.h"
#include "drain/plan_review.h"
#include "drain/progress.h"
#include "drain/task.h"

namespace scout::cli {
namespace {

struct UndrainOptions {
    RunFlags run;
    bool move_back = false;
};

/// Its nodes are those that have a record. Errors: not_found for a node; invalid for a record.
Result<Changes> undrain_changes(const UndrainOptions& options, const cluster::Objects& objects,
                                DrainOutput& output) {
    const auto progress = drain::read_progress(objects, {}, run_nodes(options.run));
    if (!progress) {
        return fail(progress.error());
    }
    Changes changes;
    for (const auto& [vm, move] : drain::open_moves(objects)) {
        if (drain::is_own_move(*progress, vm, move)) {
            changes.disks_moved.insert(vm);
        }
    }
    for (const auto& [name, record] : progress->records) {
        if (record == drain::Record{}) {
            const auto node = cluster::find_node(objects, name);
            if (!node) {
                return fail(node.error());
            }
            output.emit(
                {.event = "note",
                 .node = name,
                 .text = fmt::format("node {} has no record of a drain{}", name,
                                     (*node)->unschedulable ? ", so it stays cordoned" : "")});
            continue;
        }
        changes.nodes.push_back(name);
        for (const auto& each : record.stopped) {
            changes.started.insert(each.vm);
        }
        if (options.move_back) {
            changes.migrated.insert(record.moved.begin(), record.moved.end());
        }
    }
    return changes;
}

int undrain_command(Session& session, const UndrainOptions& options) {
    survive_closed_pipes();
    auto settings = options.run.nodes.empty() ? fail(Errc::invalid, "NODE is required")
                                              : run_settings(options.run);
    const auto map = settings ? session.map() : fail(settings.error());
    LiveCluster live(session);
    DrainOutput output(session);
    auto dump = map ? session.read_parts(drain::drain_parts()) : fail(map.error());
    const auto changes =
        dump ? undrain_changes(options, dump->objects, output) : fail(dump.error());
    auto ready = changes ? live.connect(std::move(*dump)) : fail(changes.error());
    if (ready = ready ? check_rights(live, *changes) : ready; !ready) {
        return session.fail_with(std::move(ready.error()).within("undrain"));
    }
    settings->moves_back = options.move_back;
    return run_drain(live, output,
                     {.mode = drain::Mode::undrain,
                      .nodes = changes->nodes,
                      .request = {.commands = printed_commands(session.input())},
                      .settings = *settings},
                     {}, *map);
}

}  // namespace

void add_undrain_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "undrain",
                      .group = Group::everyday,
                      .summary = "Uncordon drained nodes, and start the VMs that were stopped",
                      .examples = "  scoutctl undrain n1\n  scoutctl undrain n1 n2 --move-back\n"},
                     undrain_command);
    add_run_flags(command, options.run);
    command.add_flag("--move-back", options.move_back,
                     "also migrate the node's VMs back to it, where they fit");
    commands.add_access_options(command);
}

}  // namespace scout::cli
