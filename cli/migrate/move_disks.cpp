// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/move_disks.h"

#include <utility>
#include <vector>

#include "cli/drain/rights.h"
#include "cli/migrate/disk_output.h"
#include "cli/migrate/disk_run.h"
#include "cli/migrate/forecast_output.h"
#include "cluster/model/find_vmi.h"
#include "drain/disks/request.h"
#include "drain/disks/view.h"

namespace scout::cli {
namespace {

std::string not_begun_text(const cluster::DiskForecast& forecast, const TableStyle& style) {
    return disk_forecast_text(forecast, style) + "Nothing was changed.\n";
}

/// A gap in the input makes a new move unknown. An open one reads all that it needs by itself.
bool may_proceed(Session& session, cluster::DiskForecast& forecast, bool force) {
    auto& move = forecast.move;
    if (forecast.open) {
        session.ignore_gaps();
    }
    if (move.verdict != cluster::MoveVerdict::ok && !(force && move.may_be_forced)) {
        return false;
    }
    session.ignore_missing_nodes();
    if (session.input_gaps().empty()) {
        return true;
    }
    move.verdict = cluster::MoveVerdict::pending;
    move.uncertain = true;
    move.candidates.clear();
    return false;
}

DiskRun run_of(const cluster::DiskForecast& forecast, const DiskOptions& options) {
    using drain::disks::Side;
    DiskRun run{.request = {.vm = forecast.move.vmi, .timeout = options.timeout},
                .expected = std::chrono::seconds{
                    forecast.time.value_or(cluster::Forecast{}).seconds.value_or(0)}};
    run.answer = disk_forecast_json(forecast);
    run.requested = forecast.requested;
    if (!forecast.open) {
        run.request.disks = forecast.disks;
        run.request.target = forecast.target;
        run.request.hostname = forecast.hostname;
    }
    run.request.replanned = forecast.open ? forecast.disks : std::vector<drain::disks::Disk>{};
    if (!options.keep.empty()) {
        run.request.keep = options.keep == "old" ? Side::old_claims : Side::new_claims;
    }
    return run;
}

}  // namespace

int move_disks(Session& session, cluster::DiskForecast forecast, const DiskOptions& options) {
    if (!options.keep.empty() && forecast.open != drain::disks::Phase::undecided) {
        return session.fail_with(
            {Errc::invalid, "migrate: --keep-claims needs an undecided disk move, and " +
                                forecast.move.vmi + " has none"});
    }
    if (!may_proceed(session, forecast, options.force) || options.dry_run) {
        return session.show(forecast, &disk_forecast_json,
                            options.dry_run ? &disk_forecast_text : &not_begun_text,
                            forecast_exit_code(forecast.move));
    }
    if (session.for_people() &&
        session.show_text(disk_forecast_text(forecast, session.style()) + "\n") != exit_code::can) {
        return exit_code::error;
    }
    auto run = run_of(forecast, options);
    LiveCluster cluster(session);
    auto ready = cluster.connect();
    ready = ready ? check_rights(cluster, {.nodes = {}, .disks_moved = {run.request.vm}}) : ready;
    ready = ready && !forecast.open ? check_admission(cluster, run.request) : ready;
    if (!ready) {
        return session.fail_with(std::move(ready.error()).within("migrate"));
    }
    return run_disk_move(session, cluster, std::move(run));
}

std::optional<int> cancel_disk_move(Session& session, LiveCluster& cluster,
                                    const boost::json::value& vm, boost::json::value answer) {
    const auto meta = drain::disks::meta_of(vm);
    const auto text = drain::disks::annotation(vm, cluster::disk_move::record_annotation);
    const auto record = cluster::disk_move::parse_record(text);
    if (text.empty() || (record && record->vm_uid != meta.uid)) {
        return std::nullopt;
    }
    DiskRun run{.request = {.vm = cluster::full_name(meta)}, .cancels = true};
    run.answer = std::move(answer);
    if (auto allowed = check_rights(cluster, {.nodes = {}, .disks_moved = {run.request.vm}});
        !allowed) {
        return session.fail_with(std::move(allowed.error()).within("migrate --cancel"));
    }
    return run_disk_move(session, cluster, std::move(run));
}

}  // namespace scout::cli
