// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cli/output/cause_entries.h"
#include "cli/output/style.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

/// The total time, the drain deadline and the window. Empty if the rehearsal has none of them.
[[nodiscard]] std::string time_limits_text(const rehearsal::Rehearsal& answer,
                                           const TableStyle& style);

/// The nodes that take too long.
[[nodiscard]] std::vector<CauseEntry> overrun_entries(const rehearsal::Rehearsal& answer);

}  // namespace scout::cli
