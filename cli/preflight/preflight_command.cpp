// SPDX-License-Identifier: Apache-2.0
#include <CLI/CLI.hpp>

#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/request.h"

namespace scout::cli {
namespace {

void add_offline_options(CLI::App& command, Request& request, const Commands& commands) {
    auto& asked = request.preflight;
    auto* from =
        command
            .add_option("--from", commands.common().input.paths,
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

}  // namespace

void add_preflight_command(Commands& commands) {
    auto [command, request] = commands.add(
        {.name = "preflight",
         .group = Group::cross_cluster,
         .summary = "check a move to another cluster before anything is created; exits with 0 for "
                    "Pass, 1 for "
                    "Fail, 3 for Warning",
         .examples =
             "  scoutctl preflight shop/db --to west.example:9185 --throughput\n"
             "  scoutctl preflight --all -n shop -l app=web --to west.example:9185 -o junit\n"
             "  scoutctl preflight shop/db --from east/ --target-from west/ --observed "
             "probes.json\n",
         .extra_format = Format::junit},
        run_preflight);
    auto& asked = request.preflight;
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
    commands.add_access_options(command);
    add_offline_options(command, request, commands);
    command
        .add_flag("--throughput", asked.throughput, "fill the path for some seconds to measure it")
        ->excludes("--from");
}

}  // namespace scout::cli
