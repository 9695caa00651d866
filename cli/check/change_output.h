// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "check/comparison.h"
#include "check/report.h"
#include "cli/output/style.h"

/// The text about accepted findings, and about the changes since an earlier report.
namespace scout::cli {

/// Counts the accepted findings, and names the entries that accept nothing. -o wide lists all.
[[nodiscard]] std::string accepted_text(const check::Report& report, const TableStyle& style);

/// Counts the changes, and lists what is no longer reported. `added` has the new findings.
[[nodiscard]] std::string comparison_text(const check::Comparison& comparison,
                                          const check::Report& added, const TableStyle& style);

}  // namespace scout::cli
