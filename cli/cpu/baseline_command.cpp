// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_baseline_command(Commands& commands) {
    auto [baseline, request] = commands.add(
        {.name = "baseline",
         .group = Group::cpu,
         .summary = "find the best CPU that all of a set can run (no argument: every node)",
         .examples = "  scoutctl baseline n1 n2 n3\n  scoutctl baseline hosts/ -o yaml\n"},
        run_baseline);
    baseline.add_option("NODES", request.items, "nodes, or files and folders of documents")
        ->type_name("NODE|FILE|DIR");
    commands.add_source_options(baseline);
}

}  // namespace scout::cli
