// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_guests_command(Commands& commands) {
    auto [guests, request] = commands.add(
        {.name = "guests",
         .group = Group::placement,
         .summary = "list the guests, or follow what happens to them",
         .examples = "  scoutctl guests --node n1\n  scoutctl guests --watch -o json\n"},
        run_guests);
    guests.add_option("--node", request.node, "only guests of this node")->type_name("NAME");
    guests.add_flag("--watch", request.watch, "then write a line for every change, until stopped");
    commands.add_source_options(guests);
}

}  // namespace scout::cli
