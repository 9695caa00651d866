// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_stuck_command(Commands& commands) {
    auto [stuck, request] = commands.add(
        {.name = "stuck",
         .group = Group::diagnosis,
         .summary = "list stuck migrations, evacuations and drains, and what to do",
         .examples = "  scoutctl stuck --live\n  scoutctl stuck --from must-gather/\n"
                     "  scoutctl stuck --from must-gather/ --at 2026-11-27T23:06:39Z -o json\n"},
        run_stuck);
    commands.add_source_options(stuck);
    stuck
        .add_option("--at", request.at,
                    "evaluate at this time (default: now, or the time of the dump)")
        ->type_name("RFC3339");
}

}  // namespace scout::cli
