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
        sample = {.asked_at = now, .numbers = report ? report->job : std::nullopt};
    }
    MigrationProgress out{.vmi = job.vm.vmi,
                          .target = job.vm.target.value_or(""),
                          .phase = migration.phase.empty() ? "Pending" : migration.phase.str()};
    const auto& numbers = sample.numbers;
    if (numbers && numbers->move_uid == migration.meta.uid && numbers->total > 0U &&
        numbers->remaining) {
        out.is_measured = true;
        out.fraction = 1 - (static_cast<double>(numbers->remaining.value_or(0)) /
                            static_cast<double>(numbers->total.value_or(1)));
        if (const auto left = migration::outlook_of(*numbers).left; left > seconds{0}) {
            out.seconds_left = left.count();
        }
    } else if (const auto disks = numbers && numbers->move_uid == migration.meta.uid
                                      ? numbers->disks
                                      : std::nullopt) {
        out.is_measured = true;
        out.fraction = static_cast<double>(disks->copied) / static_cast<double>(disks->total);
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
