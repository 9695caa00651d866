// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "launcher/domain_json.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/policy/copy_speed.h"

namespace scout::agent {

/// Turns a launcher's statistics into inputs of the forecast.
class GuestLoad {
public:
    void on_domain(const launcher::Domain& domain);
    /// A dirty rate counts only if it was measured after the first statistics were read.
    void on_stats(const launcher::DomainStats& stats, SteadyTime now);
    void on_migration(bool running, SteadyTime now);

    [[nodiscard]] bool has_stats() const { return stats_.has_value(); }
    [[nodiscard]] bool has_dirty_rate() const { return dirty_mib_s_.has_value(); }
    void apply(migration::MoveSubject& subject, SteadyTime now) const;

private:
    struct Copy {
        std::optional<SteadyTime> since;
        migration::CopySpeed speed;
        migration::WriteRate write_rate;
    };

    std::uint64_t memory_kib_ = 0;
    bool huge_pages_ = false;
    std::optional<launcher::DomainStats> stats_;
    std::optional<std::uint64_t> dirty_mib_s_;
    std::optional<std::uint64_t> stale_rate_start_;  ///< of the measurement from before the stop
    Copy copy_;
};

}  // namespace scout::agent
