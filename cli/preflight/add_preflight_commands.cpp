// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/add_commands.h"

namespace scout::cli {
namespace {

void add_offline_options(CLI::App& command, Request& request) {
    auto& asked = request.preflight;
    auto* from =
        command
            .add_option("--from", request.dump.paths,
                        "a dump of the source instead of its aggregator (may be given again)")
            ->type_name("FILE|DIR")
            ->allow_extra_args(false);
    from->needs(command.add_option("--target-from", asked.target_paths, "the same of the target")
                    ->type_name("FILE|DIR")
                    ->allow_extra_args(false)
                    ->needs(from));
    command
        .add_option("--observed", asked.observed,
                    "what probes have seen, as 'scoutctl probe -o json' writes it")
        ->type_name("FILE")
        ->needs(from);
    command.add_option("--at", request.at, "judge certificates at this moment (default: now)")
        ->type_name("TIME")
        ->needs(from);
}

void add_preflight_command(CLI::App& app, Request& request) {
    auto& asked = request.preflight;
    auto& command = add_command(
        app, request,
        {"preflight",
         "check a move to another cluster before anything is created; exits with 0 for Pass, 1 for "
         "Fail, 3 for Warning",
         run_preflight,
         "  scoutctl preflight shop/db --to west.example:9185 --throughput\n"
         "  scoutctl preflight --all -n shop -l app=web --to west.example:9185 -o junit\n"
         "  scoutctl preflight shop/db --from east/ --target-from west/ --observed probes.json\n"});
    command.add_option("VM", request.subject, "NAMESPACE/NAME of a VMI");
    command.add_flag("--all", request.all_vms, "all VMs that run, together")->excludes("VM");
    command.add_option("-n,--namespace", asked.space, "of the VMs (default with --all: any)")
        ->type_name("NAME");
    command.add_option("-l,--selector", asked.selector, "only VMs with these labels")
        ->type_name("LABELS")
        ->needs("--all");
    command
        .add_option(
            "--to", request.target,
            "the target's connection URL (default: sendTo.connectURL of the VM's migration)")
        ->type_name("URL");
    command
        .add_option("--target-namespace", asked.target_space,
                    "where they are to be (default: the same)")
        ->type_name("NAME");
    add_access_options(command, request.dump.access);
    add_offline_options(command, request);
    command
        .add_flag("--throughput", asked.throughput, "fill the path for some seconds to measure it")
        ->excludes("--from");
}

void add_probe_command(CLI::App& app, Request& request) {
    auto& command = add_command(
        app, request,
        {"probe", "measure the migration network between two nodes of a cluster", run_probe,
         "  scoutctl probe n1 n2\n  scoutctl probe n1 n2 --throughput -o json\n"});
    command.add_option("SOURCE", request.subject, "a node")->required();
    command.add_option("TARGET", request.target, "another one")->required();
    command.add_flag("--throughput", request.preflight.throughput,
                     "fill the path for some seconds to measure it");
    add_access_options(command, request.dump.access);
}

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

void add_trust_command(CLI::App& app, Request& request) {
    auto& asked = request.trust;
    auto& command = add_command(
        app, request,
        {"trust", "let the aggregators of two clusters know each other, for pre-flight", run_trust,
         "  scoutctl trust export west --context west --host west.example >west.json\n"
         "  scoutctl trust import west.json --context east\n"
         "  scoutctl trust import east.json --context west --allow-namespace shop\n"
         "  scoutctl trust list\n"});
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
    add_access_options(command, request.dump.access);
}

}  // namespace

void add_preflight_commands(CLI::App& app, Request& request) {
    add_preflight_command(app, request);
    add_probe_command(app, request);
    add_trust_command(app, request);
}

}  // namespace scout::cli
