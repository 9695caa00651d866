// SPDX-License-Identifier: Apache-2.0
#include "cli/session/commands.h"

#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

namespace scout::cli {
namespace {

const char* heading_of(Group group) {
    switch (group) {
        case Group::everyday:
            return "Everyday commands";
        case Group::placement:
            return "Find out where VMs can go";
        case Group::diagnosis:
            return "Diagnose";
        case Group::protection:
            return "Protect VMs";
        case Group::migration:
            return "Migrate";
        case Group::cross_cluster:
            return "Migrate to another cluster";
        case Group::cpu:
            return "Compare CPUs";
        case Group::other:
            break;
    }
    return "Other commands";
}

constexpr const char* access_heading = "Cluster access";
constexpr const char* aggregator_heading = "Aggregator access";

void add_all_namespaces_flag(CLI::App& command, Selection& selection) {
    command.add_flag("-A,--all-namespaces", selection.all_namespaces, "use all namespaces");
}

void add_aggregator_options(CLI::App& app, Settings& flags) {
    const auto add = [&app](const char* name, auto& value, const char* type, const char* text) {
        app.add_option(name, value, text)->type_name(type)->group(aggregator_heading);
    };
    add("--aggregator,--aggregator-address", flags.aggregator, "ADDRESS",
        "query only this aggregator: unix:/path, host:port, or kube: for the cluster's");
    add("--deadline", flags.deadline, "TIME", "timeout for the aggregator (default: 10s)");
    add("--tls-ca", flags.tls_ca, "FILE", "CA certificate of the aggregator");
    add("--tls-cert", flags.tls_cert, "FILE", "client certificate");
    add("--tls-key", flags.tls_key, "FILE", "client key");
    add("--tls-server-name", flags.server_name, "NAME",
        "name in the aggregator's certificate (default: its host)");
    app.add_flag_callback(
           "--plaintext", [&flags] { flags.plaintext = true; },
           "connect without TLS; loopback only")
        ->group(aggregator_heading);
}

}  // namespace

const char* const exit_codes =
    "Exit codes:\n"
    "  0  yes, or the report was written\n"
    "  1  no, or a check found errors\n"
    "  2  error: bad arguments, unusable input, or no connection\n"
    "  3  unknown: the answer needs information that is missing, and says which\n";

CLI::App& Commands::add_subcommand(Chosen command) {
    auto* sub = app_->add_subcommand(command.info.name, command.info.summary);
    sub->group(heading_of(command.info.group));
    sub->footer(std::string("Examples:\n") + command.info.examples +
                "\n'scoutctl --help' lists the options of all commands, such as -o json.\n\n" +
                exit_codes);
    sub->callback([this, command = std::move(command)] { chosen_ = command; });
    return *sub;
}

void Commands::add_access_options(CLI::App& command) const {
    auto& access = common_->input.access;
    command
        .add_option("--kubeconfig", access.kubeconfig,
                    "kubeconfig file (default: KUBECONFIG, or ~/.kube/config)")
        ->type_name("FILE")
        ->group(access_heading);
    command
        .add_option("--context", access.context, "kubeconfig context (default: the current one)")
        ->type_name("NAME")
        ->group(access_heading);
    command.add_option("--as", access.as_user, "user to impersonate")
        ->type_name("USER")
        ->group(access_heading);
    command
        .add_option_function<std::vector<std::string>>(
            "--as-group",
            [&access](const auto& groups) {
                access.as_groups.insert(access.as_groups.end(), groups.begin(), groups.end());
            },
            "group to impersonate; repeatable")
        ->type_name("GROUP")
        ->allow_extra_args(false)
        ->group(access_heading);
    command
        .add_option("--request-timeout", access.request_timeout,
                    "timeout for each API request, such as 5s; 0 keeps the built-in timeouts")
        ->type_name("TIME")
        ->group(access_heading);
    command
        .add_flag("--insecure-skip-tls-verify", access.insecure,
                  "allow a kubeconfig that turns off certificate checks")
        ->group(access_heading);
}

void Commands::add_source_options(CLI::App& command) const {
    command
        .add_option("--from", common_->input.paths,
                    "read a dump: a YAML or JSON file, a folder, an archive, or - for stdin; "
                    "repeatable")
        ->type_name("FILE|DIR")
        ->allow_extra_args(false);
    command.add_flag("--live", common_->input.live,
                     "read only the cluster's objects, without querying an aggregator");
    add_access_options(command);
}

void Commands::add_namespace_option(CLI::App& command) const {
    command
        .add_option("-n,--namespace", common_->input.selection.ns,
                    "namespace (default: the context's)")
        ->type_name("NAMESPACE");
}

void Commands::add_vm_filter_options(CLI::App& command) const {
    add_namespace_option(command);
    add_all_namespaces_flag(command, common_->input.selection);
    command
        .add_option("-l,--selector", common_->input.selection.selector,
                    "only VMs whose VMI has these labels")
        ->type_name("LABELS");
}

void Commands::add_node_filter_option(CLI::App& command) const {
    command
        .add_option("-l,--selector", common_->input.selection.selector,
                    "only nodes with these labels")
        ->type_name("LABELS");
}

void Commands::add_machine_type_option(CLI::App& command) const {
    command
        .add_option("--machine-type", common_->input.machine_type,
                    "machine type of host-model VMs (default: the ScoutConfig's, or the cluster's)")
        ->type_name("TYPE");
}

void Commands::add_layer_option(CLI::App& command) const {
    command
        .add_option("--layer", common_->input.layer,
                    "count targets by the label check (stock), or by the CPU check too (truth); "
                    "default: the ScoutConfig's, or stock")
        ->type_name("stock|truth");
}

void Commands::add_global_options() const {
    auto& flags = common_->flags;
    app_->add_option(
            "-o,--output", flags.output,
            "output format; lists also have name, preflight junit, and check junit, html and "
            "prometheus")
        ->type_name("table|wide|json|yaml");
    app_->add_flag("--no-headers", common_->no_headers, "print tables without their header");
    add_namespace_option(*app_);
    add_all_namespaces_flag(*app_, common_->input.selection);
    app_->add_option("--cpu-map", flags.cpu_map,
                     "libvirt's cpu_map folder (default: /usr/share/libvirt/cpu_map)")
        ->type_name("DIR");
    app_->add_option("--config", common_->config,
                     "settings file (default: ~/.config/virt-scout/config.yaml)")
        ->type_name("FILE");
    add_access_options(*app_);
    add_aggregator_options(*app_, flags);
}

}  // namespace scout::cli
