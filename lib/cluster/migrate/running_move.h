// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "migration/policy/move_job.h"

namespace scout::cluster {

/// How far the migration of a VM is that runs, as the cluster's aggregator answers it.
struct RunningMove {
    std::string vmi;                        ///< NAMESPACE/NAME
    std::optional<migration::MoveJob> job;  ///< none: `why`
    std::chrono::milliseconds age{0};       ///< since its agent told the job
    std::string why;
};

/// Where the query API tells it: "/apis/…/namespaces/NS/virtualmachineinstances/VM/migration".
[[nodiscard]] std::string running_move_path(const std::string& space, const std::string& vmi);

/// Without protobuf's code, which scoutctl does without. Errors: invalid, with the path of what is
/// wrong.
[[nodiscard]] Result<RunningMove> read_running_move(std::string json);

}  // namespace scout::cluster
