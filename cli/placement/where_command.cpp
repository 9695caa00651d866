// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_where_command(Commands& commands) {
    auto [where, request] =
        commands.add({.name = "where",
                      .group = Group::placement,
                      .summary = "say where a guest can go",
                      .examples = "  scoutctl where vm-7\n  scoutctl where host-model@n1\n"
                                  "  scoutctl where vm-7.xml --on hosts/\n"
                                  "  scoutctl where shop/web-2 --from must-gather/\n"
                                  "  scoutctl where --all --live\n"},
                     run_where);
    where.add_option("SUBJECT", request.subject,
                     "a guest's name or UUID, NAMESPACE/NAME of a VMI, guest/NAME@NODE, "
                     "host-model@NODE (a host-model guest that would start there), file:PATH or a "
                     "path (live domain XML or a host's document)");
    where.add_option("--on", request.on, "ask these hosts' documents instead of the aggregator")
        ->type_name("FILE|DIR");
    commands.add_source_options(where);
    commands.add_machine_type_option(where);
    where
        .add_flag("--all", request.all_vms,
                  "count the nodes for every VM that runs, with --from or --live")
        ->excludes("SUBJECT")
        ->excludes("--on")
        ->excludes("--machine-type");
}

}  // namespace scout::cli
