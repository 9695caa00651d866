// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_compare_command(Commands& commands) {
    auto [compare, request] = commands.add(
        {.name = "compare",
         .group = Group::cpu,
         .summary = "compare two documents: can a guest of A run on B?",
         .examples =
             "  scoutctl compare n1.xml n2.xml\n  scoutctl compare vm-7.xml n2.xml -o json\n"
             "  scoutctl compare --all hosts/\n"},
        run_compare);
    compare
        .add_option("A", request.subject,
                    "document of the guest's side: domain capabilities, a host-model <cpu>, "
                    "a labeller folder, or a live domain XML; - is standard input")
        ->type_name("FILE|DIR|-");
    compare
        .add_option("B", request.target,
                    "document of the target, the same kinds but no live domain")
        ->type_name("FILE|DIR|-");
    compare.add_option("--all", request.all, "every pair of the documents in this folder")
        ->type_name("DIR");
}

}  // namespace scout::cli
