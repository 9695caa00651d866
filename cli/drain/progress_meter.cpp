// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/progress_meter.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/migrate/running_move.h"
#include "cluster/policy/migration_numbers.h"

namespace scout::cli {
namespace {

std::optional<double> copied_fraction(const migration::MoveJob& job) {
    if (job.total && *job.total > 0 && job.remaining) {
        return 1 - (static_cast<double>(*job.remaining) / static_cast<double>(*job.total));
    }
    if (job.disks) {
        return static_cast<double>(job.disks->copied) / static_cast<double>(job.disks->total);
    }
    return std::nullopt;
}

}  // namespace

MigrationProgress ProgressMeter::measure(const drain::Mover::Job& job,
                                         const kube::Migration& migration) {
    using std::chrono::seconds;
    constexpr int max_misses = 3;
    constexpr double max_by_forecast = 0.95;
    const auto now = cluster_->now();
    auto& sample = samples_[job.vm.vmi];
    if (migration.phase == "Running" && misses_ < max_misses &&
        now - sample.asked_at > seconds{3}) {
        auto response = cluster_->server().get_once(
            cluster::running_move_path(migration.meta.space.str(), migration.vmi_name.str()),
            seconds{1});
        const auto report = response ? cluster::read_running_move(*std::move(response))
                                     : fail(response.error().error);
        misses_ = report ? 0 : misses_ + 1;
        // A standby replica has no figures, so the last ones stand.
        const auto fresh = report ? report->job : std::nullopt;
        sample = {.asked_at = now, .numbers = report && !fresh ? sample.numbers : fresh};
    }
    MigrationProgress out{.vmi = job.vm.vmi,
                          .target = job.vm.target.value_or(""),
                          .phase = migration.phase.empty() ? "Pending" : migration.phase.str()};
    const auto& numbers = sample.numbers;
    if (numbers && numbers->move_uid == migration.meta.uid && copied_fraction(*numbers)) {
        out.is_measured = true;
        out.fraction = copied_fraction(*numbers).value_or(0);
        if (const auto left = migration::outlook_of(*numbers).left; left > seconds{0}) {
            out.seconds_left = left.count();
        }
    } else if (const auto expected = job.vm.seconds.value_or(0); expected > 0) {
        const auto spent = std::chrono::floor<seconds>(now - job.since).count();
        out.fraction =
            std::min(static_cast<double>(spent) / static_cast<double>(expected), max_by_forecast);
        out.seconds_left = spent < expected ? std::optional{expected - spent} : std::nullopt;
    }
    return out;
}

NodeProgress ProgressMeter::measure(const drain::Mover& mover, const cluster::Objects& objects) {
    NodeProgress progress{.nodes = fmt::format("{}", fmt::join(mover.nodes(), ", ")),
                          .done = mover.done(),
                          .all = mover.size()};
    const auto running = drain::Mover::running_migrations(objects);
    std::int64_t sum = 0;
    for (const auto& job : mover.jobs()) {
        auto left = job.vm.seconds;
        if (const auto found = running.find(job.vm.vmi); found != running.end()) {
            left = progress.migrations.emplace_back(measure(job, *found->second)).seconds_left;
        }
        sum += left.value_or(0);
        progress.seconds_left = std::max(progress.seconds_left, left.value_or(0));
    }
    const auto limits = cluster::move_limits(cluster::kubevirt_in_force(objects.kubevirts));
    const auto slots =
        std::min<std::int64_t>(limits.outbound * std::ssize(mover.nodes()), limits.in_cluster);
    progress.seconds_left = std::max(progress.seconds_left, sum / std::max<std::int64_t>(slots, 1));
    return progress;
}

}  // namespace scout::cli
