// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "base/os/files.h"
#include "base/text/percent.h"
#include "cli/diagnosis/name_candidates.h"
#include "cli/diagnosis/time_option.h"
#include "cli/output/progress.h"
#include "cli/preflight/check_query.h"
#include "cli/preflight/preflight_report.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "fleet/dump_fleet.h"
#include "preflight/judge.h"

namespace scout::cli {
namespace {

using preflight::Report;

struct PreflightOptions {
    std::string vm;
    bool all = false;
    std::string selector;
    std::string url;  ///< --to
    std::string target_namespace;
    std::vector<std::string> target_paths;
    std::string observed;
    std::string at;
    bool throughput = false;
};

Result<Report> check_in_cluster(const Session& session, const preflight::Wish& wish) {
    const auto ns = wish.space.empty() ? "" : "/namespaces/" + percent_encode(wish.space);
    const auto vmi =
        wish.names.empty() ? "" : "/virtualmachineinstances/" + percent_encode(wish.names.front());
    auto report = run_check_query(session, ns + vmi + "/preflight",
                                  kube::Query{}
                                      .add("labelSelector", wish.selector)
                                      .add("targetNamespace", wish.target_space)
                                      .add("to", wish.url)
                                      .add("throughput", wish.throughput ? "true" : ""))
                      .and_then(&preflight::from_json<Report>);
    if (report && report->vms.empty()) {
        return fail(Errc::invalid, "the aggregator's response has no VM");
    }
    return report;
}

Result<preflight::Snapshot> read_snapshot(const Session& session, const char* option,
                                          const std::vector<std::string>& paths) {
    preflight::SnapshotReader reader;
    Progress progress("reading the dump", session.progress());
    if (auto read = reader.read_files({paths.begin(), paths.end()}); !read) {
        return fail(std::move(read.error()).within(option));
    }
    auto snapshot = reader.take();
    progress.end();
    fleet::tell_left_out(snapshot.dump.left_out,
                         [&session](std::string_view line) { session.tell(line); });
    if (snapshot.documents.empty() && snapshot.dump.objects.nodes.empty()) {
        return fail(
            Error{Errc::invalid,
                  "expected cluster objects in files that end in .yaml, .yml or .json, found none"}
                .within(option));
    }
    return snapshot;
}

Result<preflight::Observed> read_observed(const std::string& file) {
    if (file.empty()) {
        return {};
    }
    auto seen = read_file(file).and_then(&preflight::from_json<preflight::Observed>);
    if (seen && !seen->path && seen->from_source.ports.empty() && seen->from_target.ports.empty()) {
        seen = fail(Errc::invalid,
                    "expected path, fromSource or fromTarget, as 'scoutctl probe -o json' writes "
                    "them, found none");
    }
    return seen ? seen : fail(std::move(seen.error()).within("--observed"));
}

/// Runs `check` for all VMs, or for each meaning of the VM's name until one is found.
template <class Check>
Result<Report> check_selected(const Session& session, const PreflightOptions& options,
                              const Check& check) {
    const auto& flags = session.input().selection;
    preflight::Wish wish{.space = flags.all_namespaces ? "" : flags.ns,
                         .names = {},
                         .selector = options.selector,
                         .url = options.url,
                         .target_space = options.target_namespace,
                         .throughput = options.throughput};
    if (options.all) {
        return check(wish);
    }
    // As in 0.6.0, the namespace in NAMESPACE/NAME overrides -n.
    auto names = name_candidates(session, options.vm).value_or(std::vector{options.vm});
    if (session.asks_live() && names.back().find('/') == std::string::npos) {
        names.pop_back();  // the aggregator needs a namespace
    }
    Result<Report> report =
        fail(Errc::invalid, "specify the VM's namespace with -n, or as NAMESPACE/NAME");
    for (const auto& name : names) {
        const auto slash = name.find('/');
        wish.space = slash == std::string::npos ? "" : name.substr(0, slash);
        wish.names = {name.substr(slash + 1)};
        report = check(wish);
        if (report ||
            (report.error().code != Errc::not_found && report.error().code != Errc::refused)) {
            break;
        }
    }
    return report;
}

Result<Report> check_dumps(Session& session, const PreflightOptions& options) {
    const auto at = parse_at_option(options.at);
    const auto map = at ? session.map() : fail(at.error());
    const auto observed = map ? read_observed(options.observed) : fail(map.error());
    const auto source =
        observed ? read_snapshot(session, "--from", session.input().paths) : fail(observed.error());
    const auto target = source ? read_snapshot(session, "--target-from", options.target_paths)
                               : fail(source.error());
    if (!target) {
        return fail(target.error());
    }
    const Progress progress("checking", session.progress());
    const auto now = at->value_or(session.clock().wall());
    return check_selected(
        session, options, [&source, &target, &observed, &map, now](const preflight::Wish& wish) {
            return preflight::check_offline(*source, *target, wish, *observed, *map, now);
        });
}

int run_preflight(Session& session, const PreflightOptions& options) {
    if (options.vm.empty() && !options.all) {
        return session.fail_with({Errc::invalid, "preflight: expected a VM, or --all"});
    }
    const auto in_cluster = [&session](const preflight::Wish& wish) {
        return check_in_cluster(session, wish);
    };
    auto report = session.asks_live() ? check_selected(session, options, in_cluster)
                                      : check_dumps(session, options);
    if (!report) {
        return session.fail_with(std::move(report.error()).within("preflight"));
    }
    constexpr std::array codes{exit_code::can, exit_code::unknown, exit_code::cannot};
    const int code = codes.at(static_cast<std::size_t>(report->overall_result));
    return session.format() == Format::junit
               ? session.show_text(to_junit(*report), code)
               : session.show(PreflightListing{*std::move(report), options.all}, code);
}

void add_dump_options(CLI::App& command, PreflightOptions& options, const Commands& commands) {
    auto* from = command
                     .add_option("--from", commands.common().input.paths,
                                 "read a dump of the source cluster; repeatable")
                     ->type_name("FILE|DIR")
                     ->allow_extra_args(false);
    from->needs(command
                    .add_option("--target-from", options.target_paths,
                                "read a dump of the target cluster; repeatable")
                    ->type_name("FILE|DIR")
                    ->allow_extra_args(false)
                    ->needs(from));
    command
        .add_option("--observed", options.observed,
                    "probe results, as 'scoutctl probe -o json' writes them")
        ->type_name("FILE")
        ->needs(from);
    command.add_option("--at", options.at, "check certificates at this time (default: now)")
        ->type_name("RFC3339")
        ->needs(from);
}

}  // namespace

void add_preflight_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "preflight",
         .group = Group::cross_cluster,
         .summary = "Check whether a VM can migrate to another cluster",
         .examples =
             "  scoutctl preflight db -n shop --to west.example:9185 --throughput\n"
             "  scoutctl preflight --all -n shop -l app=web --to west.example:9185 -o junit\n"
             "  scoutctl preflight shop/db --from east/ --target-from west/ --observed "
             "probes.json\n"
             "\nThe exit code is 0 for Pass, 1 for Fail and 3 for Warning.\n",
         .extra_format = Format::junit},
        &run_preflight);
    command.add_option("VM", options.vm, "NAME, NAMESPACE/NAME, vm/NAME or vmi/NAME")
        ->type_name("VM");
    command.add_flag("--all", options.all, "check all running VMs together")->excludes("VM");
    command
        .add_option("-n,--namespace", commands.common().input.selection.ns,
                    "namespace (default: the context's; with --all, all namespaces)")
        ->type_name("NAMESPACE");
    command.add_option("-l,--selector", options.selector, "only VMs with these labels")
        ->type_name("LABELS")
        ->needs("--all");
    command
        .add_option(
            "--to", options.url,
            "the target's connection URL (default: sendTo.connectURL of the VM's migration)")
        ->type_name("URL");
    command
        .add_option("--target-namespace", options.target_namespace,
                    "namespace in the target cluster (default: the same as in the source)")
        ->type_name("NAMESPACE");
    commands.add_access_options(command);
    add_dump_options(command, options, commands);
    command
        .add_flag("--throughput", options.throughput,
                  "measure throughput; saturates the network for a few seconds")
        ->excludes("--from");
}

}  // namespace scout::cli
