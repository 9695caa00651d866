// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_node_command(Commands& commands) {
    auto [node, request] =
        commands.add({.name = "node",
                      .group = Group::cpu,
                      .summary = "show what one node can run",
                      .examples = "  scoutctl node n1\n  scoutctl node n1 -o wide\n"},
                     run_node);
    node.add_option("NAME", request.subject, "name of the node")->required();
    commands.add_source_options(node);
    commands.add_machine_type_option(node);
    commands.add_layer_option(node);
}

}  // namespace scout::cli
