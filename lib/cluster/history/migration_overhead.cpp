// SPDX-License-Identifier: Apache-2.0
#include "cluster/history/migration_overhead.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>

namespace scout::cluster {
namespace {

constexpr std::size_t most_overhead_samples = 20;
/// From the stop until the target pod is created. The phase Pending is not measured, because it
/// includes the wait for other migrations.
constexpr std::chrono::seconds request_time{1};
/// A migration that took longer waited for something else, such as a free node.
constexpr std::chrono::seconds longest_overhead{120};

std::optional<std::chrono::seconds> overhead_of(const kube::Migration& migration) {
    const auto& state = migration.state;
    const auto began = migration.scheduling_at ? migration.scheduling_at : migration.creation;
    if (migration.phase != "Succeeded" || !began || !state || !state->start) {
        return std::nullopt;
    }
    const auto between = [](WallTime from, WallTime to) {
        return std::chrono::ceil<std::chrono::seconds>(std::max(from, to) - from);
    };
    const auto start = *state->start;
    const auto end = state->end.value_or(migration.succeeded_at.value_or(start));
    const auto overhead = request_time + between(*began, start) +
                          std::min(between(start, end), qemu_start_time) +
                          between(end, migration.succeeded_at.value_or(end));
    return start >= *began && overhead <= longest_overhead ? std::optional{overhead} : std::nullopt;
}

}  // namespace

migration::MigrationOverhead learn_overhead(std::vector<const kube::Migration*> migrations) {
    std::erase_if(migrations, [](const auto* each) { return !overhead_of(*each); });
    std::ranges::stable_sort(migrations, std::greater{}, &kube::Migration::creation);
    migrations.resize(std::min(migrations.size(), most_overhead_samples));
    std::vector<std::chrono::seconds> times;
    times.reserve(migrations.size());
    for (const auto* const each : migrations) {
        times.push_back(overhead_of(*each).value_or(longest_overhead));
    }
    if (times.empty()) {
        return {};
    }
    std::ranges::sort(times);
    const auto median = times[times.size() / 2];
    // Evacuations happen on busy nodes, which the samples may not include.
    return {
        .typical = median, .worst = std::max(times.back(), 2 * median), .samples = times.size()};
}

}  // namespace scout::cluster
