// SPDX-License-Identifier: Apache-2.0
#include "migration/events/migration_stats.h"

#include <fmt/format.h>

#include "base/text/byte_text.h"

namespace scout::migration {

bool is_plausible(const MigrationStats& stats) {
    constexpr std::uint64_t max_ms = std::uint64_t{7} * 24 * 3600 * 1000;
    constexpr std::uint64_t max_bytes_per_ms = 50'000'000;  // 400 Gbit/s
    constexpr std::uint64_t max_iterations_per_ms = 10;
    const auto ms = stats.duration_ms;
    return ms > 0 && ms <= max_ms && stats.downtime_ms.value_or(0) <= max_ms &&
           stats.memory_bytes <= ms * max_bytes_per_ms &&
           stats.disk_bytes <= ms * max_bytes_per_ms &&
           stats.iterations <= ms * max_iterations_per_ms;
}

std::string stats_text(const MigrationStats& stats) {
    return fmt::format("{} downtime, {} sent, {} iteration{}",
                       stats.downtime_ms ? fmt::format("{} ms", *stats.downtime_ms) : "unknown",
                       byte_text(stats.memory_bytes + stats.disk_bytes), stats.iterations,
                       stats.iterations == 1 ? "" : "s");
}

}  // namespace scout::migration
