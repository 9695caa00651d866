// SPDX-License-Identifier: Apache-2.0
#include "migration/policy/move_job.h"

#include <algorithm>

namespace scout::migration {
namespace {

/// The guest is stopped for the rest once that takes no longer: QEMU's own limit.
constexpr std::uint64_t pauses_in_a_second = 3;  // 300 ms, and a little
constexpr std::uint64_t most_seconds = 999'999;

MoveOutlook ends(MoveOutlook::Kind kind, std::uint64_t remaining, std::uint64_t a_second) {
    const auto needed = remaining / a_second + (remaining % a_second == 0 ? 0 : 1);
    const auto left = std::clamp<std::uint64_t>(needed, 1, most_seconds);
    return {.kind = kind, .left = std::chrono::seconds{static_cast<std::int64_t>(left)}};
}

}  // namespace

MoveOutlook outlook_of(const MoveJob& job) noexcept {
    using Kind = MoveOutlook::Kind;
    const auto copied = job.copy_rate.value_or(0);
    if (!job.remaining || copied == 0) {
        return {};
    }
    const auto written = job.source_stopped ? 0 : job.dirty_rate.value_or(0);
    if (job.source_stopped || *job.remaining <= copied / pauses_in_a_second) {
        return ends(Kind::ends, *job.remaining, copied);
    }
    if (written == 0) {
        return ends(Kind::ends_if_quiet, *job.remaining, copied);
    }
    if (written >= copied) {
        return {.kind = Kind::never};
    }
    return ends(Kind::ends, *job.remaining, copied - written);
}

}  // namespace scout::migration
