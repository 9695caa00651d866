// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_protection_command(Commands& commands) {
    auto [protection, request] = commands.add(
        {.name = "protection",
         .group = Group::protection,
         .summary = "say which VMs would be moved if their node told them to stop, and why not",
         .examples =
             "  scoutctl protection --live\n  scoutctl protection shop/web-2 --from must-gather/\n"
             "  scoutctl protection --node n1 --from must-gather/ -o json\n"},
        run_protection);
    protection.add_option("VM", request.items, "VMs, NAMESPACE/NAME (default: all that run)")
        ->type_name("VM");
    protection.add_option("--node", request.node, "only VMs of this node")->type_name("NAME");
    commands.add_source_options(protection);
}

}  // namespace scout::cli
