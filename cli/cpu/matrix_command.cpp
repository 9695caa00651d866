// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_matrix_command(Commands& commands) {
    auto [matrix, request] =
        commands.add({.name = "matrix",
                      .group = Group::cpu,
                      .summary = "show for every node where its host-model guests can go",
                      .examples = "  scoutctl matrix\n  scoutctl matrix --documents hosts/\n"
                                  "  scoutctl matrix --from must-gather/ -o json\n"},
                     run_matrix);
    matrix.add_option("--documents", request.documents, "these hosts' documents instead")
        ->type_name("FILE|DIR");
    commands.add_source_options(matrix);
    commands.add_machine_type_option(matrix);
    commands.add_layer_option(matrix);
}

}  // namespace scout::cli
