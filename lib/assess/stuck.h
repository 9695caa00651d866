// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "assess/assessment.h"
#include "migration/diagnosis/stuck.h"

namespace scout::assess {

/// Assessment::stuck, and what hangs without a migration or a mark. A VM has one row. Held drains
/// have no VM, and come first.
[[nodiscard]] std::vector<migration::StuckAnswer> all_stuck(const Assessment& assessment);

}  // namespace scout::assess
