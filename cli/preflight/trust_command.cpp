// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {
namespace {

void add_import_options(CLI::App& command, TrustRequest& asked) {
    command
        .add_option("--allow-namespace", asked.allowed_spaces,
                    "import: the peer may ask about it; * for all (default: none)")
        ->type_name("NAME")
        ->allow_extra_args(false);
    command
        .add_option("--fingerprint", asked.fingerprint,
                    "import: as export has shown it; needed to give a known peer another authority")
        ->type_name("SHA256");
    command.add_flag("--allow-node-names", asked.node_names,
                     "import: it is told names, labels and taints of nodes");
    command.add_flag("--allow-throughput", asked.throughput,
                     "import: it may fill the path to measure it");
}

}  // namespace

void add_trust_command(Commands& commands) {
    auto [command, request] = commands.add(
        {.name = "trust",
         .group = Group::cross_cluster,
         .summary = "let the aggregators of two clusters know each other, for pre-flight",
         .examples = "  scoutctl trust export west --context west --host west.example >west.json\n"
                     "  scoutctl trust import west.json --context east\n"
                     "  scoutctl trust import east.json --context west --allow-namespace shop\n"
                     "  scoutctl trust list\n"},
        run_trust);
    auto& asked = request.trust;
    command.add_option("WHAT", request.subject, "what to do")
        ->required()
        ->type_name("export|import|list");
    command.add_option("NAME", request.target,
                       "export: what others call this cluster; import: the file");
    command
        .add_option("-n,--namespace", asked.space,
                    "export: that of virt-scout (default: virt-scout)")
        ->type_name("NAME");
    command
        .add_option("--host", asked.hosts,
                    "of connection URLs, beside what KubeVirt advertises; import: or their network")
        ->type_name("HOST")
        ->allow_extra_args(false);
    command
        .add_option("--address", asked.address,
                    "export: of the aggregators (default: the URL's host, port 9287)")
        ->type_name("HOST:PORT");
    add_import_options(command, asked);
    commands.add_access_options(command);
}

}  // namespace scout::cli
