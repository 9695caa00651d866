// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_pressure_command(Commands& commands) {
    auto [pressure, request] = commands.add(
        {.name = "pressure",
         .group = Group::protection,
         .summary = "say how near the nodes are to evicting pods, and which VMs would go first",
         .examples = "  scoutctl pressure\n  scoutctl pressure n1 n2 -o json\n"
                     "  scoutctl pressure --from must-gather/\n"},
        run_pressure);
    pressure.add_option("NODE", request.items, "nodes (default: all)")->type_name("NODE");
    commands.add_source_options(pressure);
}

}  // namespace scout::cli
