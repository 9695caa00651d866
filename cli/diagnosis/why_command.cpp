// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_why_command(Commands& commands) {
    auto [why, request] = commands.add(
        {.name = "why",
         .group = Group::diagnosis,
         .summary = "say why a VM ended or does not start, or why a migration failed or hangs",
         .examples =
             "  scoutctl why shop/web-2 --aggregator kube:\n  scoutctl why shop/web-2 --live\n"
             "  scoutctl why shop/web-2 --from must-gather/\n"
             "  scoutctl why shop/vmim/kubevirt-evacuation-x7k2p --live\n"
             "  scoutctl why web-2 --from must-gather/ -o json\n"},
        run_why);
    why.add_option("VM", request.subject,
                   "a VM or one of its launcher pods, NAMESPACE/NAME or a name that only one has; "
                   "or a migration, [NAMESPACE/]vmim/NAME")
        ->required();
    commands.add_source_options(why);
    why.add_option("--at", request.at,
                   "evaluate at this time (default: now, or the time of the dump)")
        ->type_name("RFC3339");
}

}  // namespace scout::cli
