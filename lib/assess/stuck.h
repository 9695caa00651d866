// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "assess/assessment.h"
#include "migration/diagnosis/stuck.h"

namespace scout::assess {

/// Adds what hangs without a migration or a mark to the rows of cluster::stuck_moves. A VM keeps
/// one row. Held drains have no VM, and come first.
[[nodiscard]] std::vector<migration::StuckAnswer> with_assessed_rows(
    std::vector<migration::StuckAnswer> rows, const Assessment& assessment);

}  // namespace scout::assess
