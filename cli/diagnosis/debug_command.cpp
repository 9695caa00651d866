// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_debug_command(Commands& commands) {
    auto [debug, request] = commands.add(
        {.name = "debug",
         .group = Group::other,
         .summary = "watch: show what happens to objects of a cluster, as our informers see it",
         .examples = "  scoutctl debug watch nodes -o json\n"
                     "  scoutctl debug watch vmis --namespace shop --until-synced\n"
                     "  scoutctl debug watch deployments.v1.apps --context prod\n"},
        run_debug);
    debug.add_option("WHAT", request.subject, "watch")->required()->type_name("watch");
    debug
        .add_option("KIND", request.target,
                    "nodes, pods, launchers, vmis, vmims, kubevirts, leases, events, crds, or "
                    "PLURAL.VERSION.GROUP of any kind")
        ->required();
    auto& watch = request.watch_of;
    commands.add_access_options(debug);
    debug.add_option("-n,--namespace", watch.space, "only objects in there")->type_name("NAME");
    debug.add_option("-l,--selector", watch.labels, "only objects with these labels")
        ->type_name("LABELS");
    debug.add_option("--field-selector", watch.fields, "only objects with these fields")
        ->type_name("FIELDS");
    debug.add_flag("--until-synced", watch.until_synced, "end when all that is there was told");
}

}  // namespace scout::cli
