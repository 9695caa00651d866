// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_why_not_command(Commands& commands) {
    auto [why_not, request] =
        commands.add({.name = "why-not",
                      .group = Group::placement,
                      .summary = "say why a guest cannot go to one node",
                      .examples = "  scoutctl why-not vm-7 n2\n"
                                  "  scoutctl why-not vm-7.xml n2-domcapabilities.xml\n"},
                     run_why_not);
    why_not.add_option("SUBJECT", request.subject, "as for where")->required();
    why_not.add_option("TARGET", request.target, "a node, or a host's document")->required();
    commands.add_source_options(why_not);
    commands.add_machine_type_option(why_not);
}

}  // namespace scout::cli
