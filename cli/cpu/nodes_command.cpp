// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_nodes_command(Commands& commands) {
    auto [nodes, request] = commands.add(
        {.name = "nodes",
         .group = Group::placement,
         .summary = "list the nodes, how fresh they are and where their guests could go",
         .examples =
             "  scoutctl nodes\n  scoutctl nodes -o json | jq '.nodes[].level'\n"
             "  scoutctl nodes --from must-gather/\n  scoutctl nodes --live --context prod\n"},
        run_nodes);
    commands.add_source_options(nodes);
    commands.add_machine_type_option(nodes);
    commands.add_layer_option(nodes);
}

}  // namespace scout::cli
