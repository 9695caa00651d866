// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/output/style.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

/// The verdict, then what needs attention, then the steps.
[[nodiscard]] std::string rehearsal_table(const rehearsal::Rehearsal& answer,
                                          const TableStyle& style);
[[nodiscard]] std::string rehearsal_table(const rehearsal::Failover& answer,
                                          const TableStyle& style);

}  // namespace scout::cli
