// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {

void add_profile_command(Commands& commands) {
    auto [profile, request] =
        commands.add({.name = "profile",
                      .group = Group::cpu,
                      .summary = "show what a host can run, from its documents",
                      .examples = "  virsh domcapabilities | scoutctl profile -\n"
                                  "  scoutctl profile /var/lib/kubevirt-node-labeller -o json\n"},
                     run_profile);
    profile
        .add_option("DOCUMENT", request.subject, "document or labeller folder; - is standard input")
        ->required()
        ->type_name("FILE|DIR|-");
}

}  // namespace scout::cli
