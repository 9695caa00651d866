// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "base/clock.h"
#include "migration/pressure/pressure_report.h"

namespace scout::migration {

/// Tracks whether one node's kubelet may still free its disk by deleting unused images.
///
/// The kubelet deletes them every five minutes while the disk is at least 85 % full, and before it
/// evicts for a disk. It evicts nothing if that frees enough. Their size is unknown to the agent,
/// so a disk forecast predicts an eviction only after one of these cleanups has run.
class ImageCleanup {
public:
    /// Takes each report of the node's agent.
    void observe(const PressureReport& report, SteadyTime now);

    /// False after a cleanup, and if the images are on another filesystem than the pods' volumes.
    [[nodiscard]] bool may_free_space(SteadyTime now) const;

private:
    bool separate_imagefs_ = false;
    std::optional<SteadyTime> full_since_;
    std::optional<SteadyTime> reclaimed_at_;
};

}  // namespace scout::migration
