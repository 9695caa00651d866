// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/migrations/activity_output.h"
#include "cli/migrations/activity_watch.h"
#include "cli/migrations/dump_activity.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cluster/diagnosis/migration_activity.h"
#include "cluster/guard/guard.h"
#include "cluster/model/find_vmi.h"

namespace scout::cli {
namespace {

struct MigrationsOptions {
    bool watch = false;
};

bool has_no_gap_in(const Session& session, std::string_view kind) {
    return std::ranges::none_of(session.input_gaps(), [kind](const cluster::Gap& gap) {
        return gap.kind.empty() || gap.kind == kind;
    });
}

int show_migration_names(Session& session, const std::vector<cluster::MigrationRow>& rows,
                         const NameFilter& filter) {
    std::vector<std::string> names;
    names.reserve(rows.size());
    for (const auto& row : rows) {
        names.push_back(filter.ns.empty() ? row.ns + "/" + row.name : row.name);
    }
    return session.show_names("virtualmachineinstancemigration.kubevirt.io", names);
}

void add_disk_moves(const cluster::Dump& dump, const NameFilter& filter, ActivityReport& report) {
    const cluster::Guard guard(dump.objects);
    for (const auto& vmi : dump.objects.vmis) {
        const auto name = cluster::full_name(vmi.meta);
        const auto disks = guard.disks_of(name);
        if (filter.includes(name) && disks.state != cluster::DiskState::settled &&
            disks.cause != cluster::DiskCause::none &&
            disks.cause != cluster::DiskCause::replaced) {
            report.disk_moves.emplace(name, disks);
        }
    }
}

int list_migrations(Session& session) {
    constexpr cluster::NeededKind migrations{.kind = needs::any_migrations.kind, .required = true};
    session.expect(needs::question({needs::all_nodes, needs::all_vmis, migrations, needs::any_pods,
                                    needs::any_events, needs::any_kubevirt}));
    const auto dump = session.records(cluster::guard_parts);
    const auto filter = dump ? session.vm_filter() : fail(dump.error());
    if (!filter) {
        return session.fail_with(Error{filter.error()}.within("migrations"));
    }
    const auto& selector = session.input().selection.selector;
    const bool has_one_namespace = session.asks_live() && dump->partial_pods;
    ActivityReport report{
        .activity = activity_of(*dump),
        .at = dump->latest,
        .scope = (filter->ns.empty() ? "" : " in namespace " + filter->ns) +
                 (selector.empty() ? "" : " with labels " + selector),
        .all_migrations = has_no_gap_in(session, migrations.kind),
        .all_vms = has_no_gap_in(session, needs::all_vmis.kind) && !has_one_namespace};
    auto& rows = report.activity.migrations;
    const auto is_hidden = [&filter](const auto& row) { return !filter->includes(row.vmi); };
    std::erase_if(rows, is_hidden);
    std::erase_if(report.activity.finished, is_hidden);
    if (session.format() == Format::name) {
        return show_migration_names(session, rows, *filter);
    }
    add_disk_moves(*dump, *filter, report);
    add_aggregator_progress(session, rows);
    return session.show(report, &activity_json, &activity_tables);
}

int run_migrations(Session& session, const MigrationsOptions& options) {
    if (!options.watch) {
        return list_migrations(session);
    }
    if (!session.asks_live() || !session.input().selection.selector.empty() ||
        session.format() == Format::name) {
        return session.fail_with(
            Error{Errc::invalid, "migrations: --watch cannot be used with --from, -l or -o name"});
    }
    const auto code = watch_activity(session);
    return code ? *code : session.fail_with(Error{code.error()}.within("migrations"));
}

}  // namespace

void add_migrations_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "migrations",
                      .group = Group::migration,
                      .summary = "List running and queued migrations, and drains",
                      .examples = "  scoutctl migrations -n shop\n"
                                  "  scoutctl migrations -A --watch\n"
                                  "  scoutctl migrations --from must-gather/ -o json\n",
                      .extra_format = Format::name,
                      .in_namespace = true},
                     &run_migrations);
    commands.add_vm_filter_options(command);
    commands.add_source_options(command);
    command.add_flag("-w,--watch", options.watch, "follow changes until Ctrl-C");
}

}  // namespace scout::cli
