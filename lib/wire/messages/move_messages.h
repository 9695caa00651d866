// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "base/result.h"
#include "migration/policy/move_job.h"
#include "virt_scout/v1/move.pb.h"

/// Migrations that run, from and to the wire.
namespace scout::wire {

[[nodiscard]] virt_scout::v1::MoveJob to_wire(const migration::MoveJob& job);
/// The first of them, if there are more than from_wire() takes; texts that are no UTF-8 are mended.
[[nodiscard]] virt_scout::v1::MoveJobs to_wire(const std::vector<migration::MoveJob>& jobs);

/// Errors: invalid (names the field), for what is too long, or a job without a VMI.
[[nodiscard]] Result<std::vector<migration::MoveJob>> from_wire(
    const virt_scout::v1::MoveJobs& message);

}  // namespace scout::wire
