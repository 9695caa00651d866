// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_upgrade_impact_command(Commands& commands) {
    auto [impact, request] =
        commands.add({.name = "upgrade-impact",
                      .group = Group::cpu,
                      .summary = "say what an upgrade of a host means for its guests",
                      .examples = "  scoutctl upgrade-impact n1\n"
                                  "  scoutctl upgrade-impact --before old.xml --after new.xml\n"},
                     run_upgrade_impact);
    impact.add_option("NODE", request.subject, "node whose profile changed");
    impact.add_option("--before", request.before, "document before; - is standard input")
        ->type_name("FILE|DIR|-");
    impact.add_option("--after", request.after, "document after")->type_name("FILE|DIR|-");
    commands.add_source_options(impact);
    commands.add_machine_type_option(impact);
}

}  // namespace scout::cli
