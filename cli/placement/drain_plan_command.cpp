// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_drain_plan_command(Commands& commands) {
    auto [drain, request] = commands.add(
        {.name = "drain-plan",
         .group = Group::placement,
         .summary = "say which VMs of a node can leave it by live migration, where to, in which "
                    "order, how "
                    "long it takes, and which cannot and why",
         .examples =
             "  scoutctl drain-plan n1 --live\n  scoutctl drain-plan n1 --from must-gather/ -o "
             "json\n"},
        run_drain_plan);
    drain.add_option("NODE", request.subject, "the node that is to be emptied")->required();
    commands.add_source_options(drain);
}

}  // namespace scout::cli
