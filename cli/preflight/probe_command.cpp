// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_probe_command(Commands& commands) {
    auto [command, request] = commands.add(
        {.name = "probe",
         .group = Group::cross_cluster,
         .summary = "measure the migration network between two nodes of a cluster",
         .examples = "  scoutctl probe n1 n2\n  scoutctl probe n1 n2 --throughput -o json\n"},
        run_probe);
    command.add_option("SOURCE", request.subject, "a node")->required();
    command.add_option("TARGET", request.target, "another one")->required();
    command.add_flag("--throughput", request.preflight.throughput,
                     "fill the path for some seconds to measure it");
    commands.add_access_options(command);
}

}  // namespace scout::cli
