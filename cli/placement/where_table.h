// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/output/style.h"
#include "migration/placement/comparison.h"

namespace scout::cli {

/// The verdict in one line, then the nodes grouped by verdict and reason. With -o wide, each node
/// has its own row with all reasons.
[[nodiscard]] std::string where_table(const migration::Placement& placement,
                                      const TableStyle& style);

}  // namespace scout::cli
