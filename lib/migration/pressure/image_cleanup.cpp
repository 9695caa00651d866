// SPDX-License-Identifier: Apache-2.0
#include "migration/pressure/image_cleanup.h"

#include <algorithm>
#include <chrono>

namespace scout::migration {
namespace {

/// The kubelet's default imageGCHighThresholdPercent is 85.
constexpr double image_gc_free_share = 0.15;
/// The kubelet's period of five minutes, and time for the deletion.
constexpr std::chrono::seconds image_gc_wait{330};
/// After this time, new unused images may have accumulated.
constexpr std::chrono::minutes reclaim_valid_for{30};

std::optional<SignalRoom> reported_room(const PressureReport& report, PressureSignal signal) {
    const auto found = std::ranges::find(report.lines, signal, &PressureLine::signal);
    return found == report.lines.end() ? std::nullopt : found->room;
}

bool triggers_reclaim(const PressureLine& line) {
    return is_of_filesystem(line.signal) && line.passed_for &&
           (!line.soft_grace || line.evicts_in == std::chrono::milliseconds{0});
}

}  // namespace

void ImageCleanup::observe(const PressureReport& report, SteadyTime now) {
    const auto nodefs = reported_room(report, PressureSignal::nodefs_available);
    const auto imagefs = reported_room(report, PressureSignal::imagefs_available);
    separate_imagefs_ = nodefs && imagefs && nodefs->capacity != imagefs->capacity;
    const auto disk = imagefs ? imagefs : nodefs;
    if (disk && static_cast<double>(disk->available) <=
                    image_gc_free_share * static_cast<double>(disk->capacity)) {
        full_since_ = full_since_.value_or(now);
    } else {
        full_since_.reset();
    }
    if (std::ranges::any_of(report.lines, triggers_reclaim)) {
        reclaimed_at_ = now;
    }
}

bool ImageCleanup::may_free_space(SteadyTime now) const {
    const bool collected = full_since_ && now - *full_since_ >= image_gc_wait;
    const bool reclaimed = reclaimed_at_ && now - *reclaimed_at_ < reclaim_valid_for;
    return !separate_imagefs_ && !collected && !reclaimed;
}

}  // namespace scout::migration
