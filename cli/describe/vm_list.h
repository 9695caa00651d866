// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cli/describe/overview.h"
#include "cli/output/style.h"

/// What `vms` adds to the running guests.
namespace scout::cli {

/// The headers of health_cells().
[[nodiscard]] std::vector<std::string> health_headers();
/// A VM's health, number of targets, protection, and what is wrong or under way.
[[nodiscard]] std::vector<Cell> health_cells(const check::Evaluation& overview,
                                             const std::string& vm);

/// Says which columns are empty for lack of input. Empty if none is.
[[nodiscard]] std::string unchecked_columns_text(const check::Evaluation& overview,
                                                 const std::vector<GuestLine>& guests);

}  // namespace scout::cli
