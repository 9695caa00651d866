// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <boost/describe/class.hpp>

namespace scout::migration {

/// What the source's libvirt measured of a completed migration. Member names are JSON keys.
struct MigrationStats {
    std::uint64_t duration_ms = 0;
    std::optional<std::uint64_t> downtime_ms = {};
    std::uint64_t memory_bytes = 0;  ///< sent, with the pages that were sent again
    std::uint64_t disk_bytes = 0;
    std::uint64_t iterations = 0;

    bool operator==(const MigrationStats&) const = default;
};
BOOST_DESCRIBE_STRUCT(MigrationStats, (),
                      (duration_ms, downtime_ms, memory_bytes, disk_bytes, iterations))

/// A tenant controls the values. This rejects those that no migration has.
[[nodiscard]] bool is_plausible(const MigrationStats& stats);

/// "598 ms downtime, 1.2 GiB sent, 3 iterations"
[[nodiscard]] std::string stats_text(const MigrationStats& stats);

}  // namespace scout::migration
