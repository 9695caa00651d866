// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/output/cause_entries.h"
#include "cli/output/style.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

/// The range of the total time and its basis. -o wide adds a row for each migration.
[[nodiscard]] std::string durations_text(const rehearsal::Rehearsal& answer,
                                         const TableStyle& style);

/// Appends the entries for the VMs that would not converge.
[[nodiscard]] std::vector<CauseEntry> with_not_converging(std::vector<CauseEntry> entries,
                                                          const rehearsal::Rehearsal& answer);

/// The bytes of each copy, by VM.
using CopiedBytes = std::map<std::string, std::vector<std::int64_t>>;
/// Empty if there are no copies.
[[nodiscard]] std::string disk_copies_text(const CopiedBytes& copies, const TableStyle& style);

}  // namespace scout::cli
