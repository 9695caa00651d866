// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_labels_command(Commands& commands) {
    auto [labels, request] = commands.add(
        {.name = "labels",
         .group = Group::cpu,
         .summary =
             "show the node labels that KubeVirt would write for a host, or check those of nodes",
         .examples = "  scoutctl labels host.xml\n"
                     "  scoutctl labels host.xml --obsolete-cpu-models Conroe,Penryn\n"
                     "  scoutctl labels --check --from must-gather/\n"},
        run_labels);
    labels
        .add_option("DOCUMENT", request.subject, "document or labeller folder; - is standard input")
        ->type_name("FILE|DIR|-");
    labels.add_flag("--check", request.check,
                    "with --from or --live: hold the labels of each node against the rules");
    commands.add_source_options(labels);
    labels
        .add_option("--obsolete-cpu-models", request.obsolete_models,
                    "keys of the KubeVirt CR's obsoleteCPUModels, with commas (default: KubeVirt's "
                    "built-in list, which makes no host-model obsolete)")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->type_name("NAMES");
}

}  // namespace scout::cli
