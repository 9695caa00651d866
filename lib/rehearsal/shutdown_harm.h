// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>

#include "migration/remedy/review.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Whether the VM would lose a disk, or start from a wrong one. Call it after add_fixes().
/// The guard has allowed a planned stop.
[[nodiscard]] inline bool harms_disk(const Shutdown& shutdown) {
    return !shutdown.planned && std::ranges::any_of(shutdown.risks, [](const remedy::Risk& each) {
        return each.code == "claim-deleted" || each.code == "disk-change";
    });
}

}  // namespace scout::rehearsal
