// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "base/os/files.h"
#include "base/text/go_duration.h"
#include "cli/backend/offline.h"
#include "cli/backend/subject.h"
#include "cli/migrate/cancel_move.h"
#include "cli/migrate/forecast_output.h"
#include "cli/migrate/make_move.h"
#include "cli/migrate/move_disks.h"
#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/placement_query.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/dry_run_flag.h"
#include "cli/session/needs.h"
#include "cluster/disks/disk_planner.h"
#include "cluster/guard/guard.h"
#include "cluster/migrate/disk_forecast.h"
#include "cluster/migrate/move_forecast.h"
#include "cluster/migrate/move_manifest.h"
#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "drain/open_moves.h"
#include "migration/placement/selector_syntax.h"
#include "migration/remedy/remedy.h"

namespace scout::cli {
namespace {

using migration::MoveRequest;

struct MigrateOptions {
    std::string vm;
    std::string manifest_path;
    std::string target_node;
    std::string target_selector;
    bool dry_run = false;
    bool wait = false;
    bool cancel = false;
    bool force = false;
    rehearsal::DiskChoice disks;
    std::optional<std::string> timeout;
    std::string keep_claims;
};

/// 0 if there is none, or if it is invalid.
std::chrono::milliseconds disk_timeout(const MigrateOptions& options) {
    const auto timeout = parse_go_duration(options.timeout.value_or(""));
    return timeout ? *timeout : std::chrono::milliseconds{0};
}

struct Expectation {
    bool holds = false;
    const char* otherwise = "";
};

Status check_migrate_options(const Session& session, const MigrateOptions& options) {
    const bool named = !options.vm.empty();
    const bool manifest = !options.manifest_path.empty();
    const bool to = !options.target_node.empty();
    const bool where = !options.target_selector.empty();
    const bool dump = !session.asks_live();
    const bool alone = named && !manifest && !to && !where && !options.dry_run && !options.wait &&
                       !options.force && !dump;
    const bool tunes_disks =
        !options.disks.storage_class.empty() || options.timeout || !options.keep_claims.empty();
    const std::array<Expectation, 11> expectations{
        {{!options.cancel || alone,
          "--cancel needs a VM, and cannot be used with -f, --to, --where, --dry-run, --wait, "
          "--force or --from"},
         {!options.cancel || !tunes_disks,
          "--cancel cannot be used with --storage-class, --timeout or --keep-claims"},
         {options.disks.move || !tunes_disks,
          "--storage-class, --timeout and --keep-claims need --move-disks"},
         {!options.disks.move || !manifest, "--move-disks needs a VM, and cannot be used with -f"},
         {!options.timeout || disk_timeout(options).count() > 0,
          "--timeout must be a time such as 90s or 1h30m"},
         {manifest || named, "expected a VM, or -f and a manifest"},
         {!manifest || !named, "expected a VM, or -f and a manifest, found both"},
         {!manifest || !(to || where),
          "--to and --where cannot be used with -f: set the target in the manifest"},
         {!(to && where), "expected --to or --where, found both"},
         {options.dry_run || !dump, "--from needs --dry-run: a VM in a dump cannot be migrated"},
         {!options.dry_run || !options.wait, "expected --dry-run or --wait, found both"}}};
    for (const auto& [holds, otherwise] : expectations) {
        if (!holds) {
            return fail(Errc::invalid, std::string{"migrate: "} + otherwise);
        }
    }
    return {};
}

/// Returns empty text without -f.
Result<std::string> read_manifest(const std::string& path) {
    if (path.empty()) {
        return std::string{};
    }
    return path == standard_input ? read_descriptor(STDIN_FILENO, document_limit) : read_file(path);
}

Result<MoveRequest> read_request(const std::string& path, const std::string& text) {
    auto request = cluster::read_move_manifest(text);
    if (!request) {
        return fail(
            std::move(request.error()).within(path == standard_input ? "standard input" : path));
    }
    return request;
}

/// The request that --to or --where makes. It names no VMI yet.
Result<MoveRequest> request_from_flags(const MigrateOptions& options) {
    MoveRequest request;
    if (!options.target_node.empty()) {
        const auto node = node_name(options.target_node);
        if (auto named = check_node_name("migrate --to", node); !named) {
            return fail(std::move(named.error()));
        }
        request.term_path = "--to";
        request.wish.term = migration::NodeSelectorTerm{
            .expressions = {}, .fields = {{.key = "metadata.name", .op = "In", .values = {node}}}};
    } else if (!options.target_selector.empty()) {
        auto term = migration::parse_selector(options.target_selector);
        if (!term) {
            return fail(std::move(term.error()).within("migrate --where"));
        }
        request.term_path = "--where";
        request.wish.term = std::move(*term);
    }
    return request;
}

Status name_vmi(const Session& session, const cluster::Objects& objects, const std::string& text,
                MoveRequest& request) {
    const auto name = session.vm(text);
    if (!name) {
        return fail(name.error());
    }
    const auto vmi = cluster::find_vmi(objects, *name);
    if (!vmi) {
        return fail(vmi.error());
    }
    request.space = (*vmi)->meta.space.str();
    request.vmi = (*vmi)->meta.name;
    return {};
}

/// As in kubectl, -n and the context supply the namespace that a manifest leaves out.
Status set_manifest_namespace(const Session& session, MoveRequest& request) {
    const auto& ns = session.input().selection.ns;
    if (request.space.empty()) {
        const auto name = session.vm(request.vmi).value_or(request.vmi);
        if (name.ends_with("/" + request.vmi)) {
            request.space = name.substr(0, name.size() - request.vmi.size() - 1);
        }
    } else if (!ns.empty() && ns != request.space) {
        return fail(Errc::invalid, fmt::format("the manifest is in namespace '{}', but -n is '{}'",
                                               request.space, ns));
    }
    return {};
}

void refuse_for_disks(cluster::MoveForecast& forecast, std::string text) {
    forecast.verdict = cluster::MoveVerdict::refused;
    forecast.uncertain = forecast.may_be_forced = false;
    forecast.candidates.clear();
    forecast.give_up_seconds.reset();
    forecast.reasons.push_back({.code = "disk-change", .text = std::move(text)});
}

/// The target pod mounts the claims that the VMI names, even if the guest writes to others.
void check_claims(const cluster::Objects& objects, cluster::MoveForecast& forecast) {
    if (drain::open_move_of(objects, forecast.vmi)) {
        refuse_for_disks(forecast,
                         "the VM has an open disk move; continue it with --move-disks, or go back "
                         "with --cancel");
        return;
    }
    const cluster::Guard guard(objects);
    if (guard.disks_of(forecast.vmi).state == cluster::DiskState::settled) {
        if (const auto* vmi = drain::find_named(objects.vmis, forecast.vmi);
            vmi != nullptr && vmi->has_vm && cluster::has_disks_to_move(*vmi) &&
            std::ranges::count(forecast.reasons, "not-migratable", &migration::MoveReason::code) >
                0) {
            add_note(forecast, migration::NoteKind::warning, "move-disks",
                     "to check whether its ReadWriteOnce disks can move with it, use --move-disks "
                     "--dry-run");
        }
        return;
    }
    for (const auto& risk :
         guard.review({.text = {}, .actions = {remedy::Migrate{.vm = forecast.vmi}}}).risks) {
        auto text = risk.text + (risk.way_out.empty() ? "" : " " + risk.way_out);
        if (risk.code == "copies-disk" && risk.cost == remedy::Cost::refused) {
            refuse_for_disks(forecast, std::move(text));
        } else if (risk.code == "copies-disk") {
            add_note(forecast, migration::NoteKind::warning, risk.code, std::move(text));
        }
    }
}

/// A VM with an open disk move may have no VMI. Returns whether the text names one such VM.
Result<bool> name_open_move(const Session& session, const cluster::Objects& objects,
                            const std::string& text, MoveRequest& request) {
    const auto name = session.vm(text).value_or("");
    std::vector<std::string> found;
    for (const auto& [vm, move] : drain::open_moves(objects)) {
        if (vm == name || vm.ends_with("/" + name)) {
            found.push_back(vm);
        }
    }
    const auto is_other = [&found, &name](const kube::Vmi& vmi) {
        return vmi.meta.name == name && cluster::full_name(vmi.meta) != found.front();
    };
    if (found.empty()) {
        return false;
    }
    if (found.size() > 1 || std::ranges::any_of(objects.vmis, is_other)) {
        return fail(Errc::invalid,
                    fmt::format("several VMs are called '{}', among them {}; use NAMESPACE/NAME",
                                name, found.front()));
    }
    std::tie(request.space, request.vmi) = drain::split_name(found.front());
    return true;
}

/// Completes the request with its VMI, and the objects with its dirty rate.
Status complete_request(Session& session, const MigrateOptions& options, cluster::Objects& objects,
                        MoveRequest& request) {
    if (objects.nodes.empty() && objects.vmis.empty()) {
        return fail(
            Errc::invalid,
            "expected Node objects, found none; 'scoutctl collect -o FILE' writes a complete dump");
    }
    if (const auto is_open = options.disks.move
                                 ? name_open_move(session, objects, options.vm, request)
                                 : Result<bool>{false};
        is_open.value_or(true)) {
        return is_open ? Status{} : fail(is_open.error());
    }
    auto named = options.manifest_path.empty() ? name_vmi(session, objects, options.vm, request)
                                               : set_manifest_namespace(session, request);
    if (!named) {
        return fail(std::move(named.error()));
    }
    const auto vmi = cluster::find_vmi(
        objects, (request.space.empty() ? "" : request.space + "/") + request.vmi);
    if (vmi && cluster::is_running(**vmi)) {
        std::ignore = add_dirty_rates(session, false, (*vmi)->node.str(), objects);
    }
    request.awaits_launchers = !options.dry_run;
    return {};
}

std::string not_created_text(const cluster::MoveForecast& forecast, const TableStyle& style) {
    return move_forecast_text(forecast, style) + "No migration was created.\n";
}

void finish_notes(Session& session, const MigrateOptions& options, const std::string& typed,
                  cluster::MoveForecast& forecast) {
    session.warn_if_other_namespace(typed, forecast.vmi);
    drop_settled_notes(session, forecast.notes, forecast.note_kinds);
    if (forecast.may_be_forced) {
        add_note(forecast, migration::NoteKind::warning, "force",
                 options.force && !options.dry_run
                     ? "the migration is created because of --force, and it may fail"
                     : "to try the migration anyway, use --force");
    }
}

template <class Evaluate>
auto with_spinner(const Session& session, const Evaluate& evaluate) {
    const Progress progress(session.waits_for(), session.progress());
    return evaluate();
}

/// Whether --move-disks has nothing to do, so that an ordinary migration is all that is needed.
bool has_only_shared_disks(const cluster::Objects& objects, const MigrateOptions& options,
                           const cluster::DiskForecast& forecast) {
    return options.disks.storage_class.empty() && options.keep_claims.empty() &&
           std::ranges::count(forecast.plan.issues, "no-local-disks", &cluster::DiskIssue::code) >
               0 &&
           cluster::Guard(objects).disks_of(forecast.move.vmi).state == cluster::DiskState::settled;
}

/// Returns the exit code, or none if the VM has no disks to move.
std::optional<int> migrate_with_disks(Session& session, const MigrateOptions& options,
                                      const cluster::Objects& objects, const MoveRequest& request,
                                      const migration::CpuMap* map) {
    auto forecast = with_spinner(session, [&objects, &request, &options, map] {
        return cluster::forecast_disk_move(objects, request, options.disks.storage_class, map);
    });
    if (!forecast) {
        return session.fail_with(Error{forecast.error()}.within("migrate"));
    }
    if (has_only_shared_disks(objects, options, *forecast)) {
        return std::nullopt;
    }
    finish_notes(session, options, options.vm, forecast->move);
    return move_disks(session, *std::move(forecast),
                      {.dry_run = options.dry_run,
                       .force = options.force,
                       .timeout = disk_timeout(options),
                       .keep = options.keep_claims});
}

int migrate_command(Session& session, const MigrateOptions& options) {
    if (options.dry_run || (options.disks.move && !options.cancel)) {
        auto needed = needs::question(needs::placement_kinds(needs::target_nodes), options.vm);
        needed.is_question = options.dry_run;
        session.expect(std::move(needed));
    }
    if (auto checked = check_migrate_options(session, options); !checked) {
        return session.fail_with(checked.error());
    }
    if (options.cancel) {
        return cancel_moves(session, options.vm);
    }
    const auto& path = options.manifest_path;
    if (!path.empty()) {
        // This may start scoutctl-fleet, which could not read a pipe a second time.
        (void)session.cluster_aggregator();
    }
    const auto manifest = read_manifest(path);
    if (!manifest) {
        return session.fail_with(manifest.error());
    }
    auto request = path.empty() ? request_from_flags(options) : read_request(path, *manifest);
    const auto map = session.map();
    if (!request || !map) {
        return session.fail_with(request ? map.error() : request.error());
    }
    const cluster::Parts parts{cluster::Part::idle_vms, cluster::Part::guard};
    auto dump = session.objects_of_places(
        options.disks.move ? parts.with(cluster::disk_parts).with({cluster::Part::records})
                           : parts);
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("migrate"));
    }
    auto typed = options.vm;
    if (typed.empty() && request->space.empty()) {
        typed = request->vmi;
    }
    if (auto named = complete_request(session, options, dump->objects, *request); !named) {
        return session.fail_with(std::move(named.error()).within("migrate"));
    }
    if (const auto code = options.disks.move
                              ? migrate_with_disks(session, options, dump->objects, *request, *map)
                              : std::nullopt) {
        return *code;
    }
    auto forecast = with_spinner(session, [&dump, &request, &map] {
        return cluster::forecast_move(dump->objects, *request, *map);
    });
    if (!forecast) {
        return session.fail_with(Error{forecast.error()}.within("migrate"));
    }
    check_claims(dump->objects, *forecast);
    if (options.disks.move) {
        add_note(*forecast, migration::NoteKind::warning, "no-local-disks",
                 "no disk needs to move, so this is an ordinary migration");
    }
    finish_notes(session, options, typed, *forecast);
    const int code = forecast_exit_code(*forecast);
    if (forecast->verdict == cluster::MoveVerdict::refused) {
        session.ignore_missing_nodes();
    }
    const bool forced = options.force && forecast->may_be_forced;
    if (options.dry_run || (code != exit_code::can && !forced)) {
        return session.show(*forecast, &move_forecast_json,
                            options.dry_run ? &move_forecast_text : &not_created_text, code);
    }
    if (options.disks.move) {
        session.ignore_gaps();  // They do not stop an ordinary migration.
    }
    return make_move(session, dump->objects, *manifest, *std::move(request), *std::move(forecast),
                     options.wait || options.disks.move);
}

}  // namespace

void add_migrate_command(Commands& commands) {
    auto [migrate, options] = commands.add(
        {.name = "migrate",
         .group = Group::everyday,
         .summary = "Migrate a VM after checking that it can succeed",
         .examples = "  scoutctl migrate web-2 -n shop --to n2 --wait\n"
                     "  scoutctl migrate vm/web-2 -n shop --to node/n2 --dry-run\n"
                     "  scoutctl migrate db -n shop --move-disks --storage-class ceph\n"
                     "  scoutctl migrate web-2 -n shop --cancel\n"
                     "  scoutctl migrate -f move.yaml --dry-run --from must-gather/ -o json\n"
                     "  scoutctl migrate web-2 --where kubernetes.io/arch=amd64 --dry-run --from "
                     "must-gather/\n"},
        migrate_command);
    migrate.add_option("VM", options.vm, "NAME, vm/NAME or NAMESPACE/NAME; omit it with -f")
        ->type_name("VM");
    migrate
        .add_option("-f,--filename", options.manifest_path,
                    "a VirtualMachineInstanceMigration in YAML or JSON; - is standard input")
        ->type_name("FILE|-");
    migrate.add_option("--to", options.target_node, "migrate only to this node")->type_name("NODE");
    migrate
        .add_option("--where", options.target_selector,
                    "migrate only to nodes that match this label selector, such as "
                    "'disktype=ssd,zone in (a,b)'; also !=, notin, KEY, !KEY, KEY>N, KEY<N")
        ->type_name("LABELS");
    add_dry_run_flag(migrate, options.dry_run, "only check the migration, and create nothing");
    migrate.add_flag("--wait", options.wait,
                     "watch the migration until it ends; Ctrl-C leaves it running");
    migrate.add_flag("--force", options.force,
                     "migrate even if the outcome is unknown, or earlier migrations failed");
    migrate.add_flag("--cancel", options.cancel,
                     "cancel the VM's migrations that are in progress, and its disk move");
    add_disk_flags(migrate, options.disks);
    migrate
        .add_option("--timeout", options.timeout,
                    "with --move-disks, go back to the old claims after this time")
        ->type_name("DURATION");
    migrate
        .add_option("--keep-claims", options.keep_claims,
                    "with --move-disks, end an undecided move on these claims")
        ->check(CLI::IsMember({"old", "new"}).description(""))
        ->type_name("old|new");
    commands.add_namespace_option(migrate);
    commands.add_source_options(migrate);
}

}  // namespace scout::cli
