// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "rehearsal/rehearsal.h"

/// What `drain` makes of the options that it shares with `check` and `drain-plan`.
namespace scout::cli {

/// Rejects the options that `drain` cannot carry out. `is_upgrade`: with --all.
[[nodiscard]] Status check_drain_choices(const rehearsal::Choices& choices, bool is_upgrade);

/// Notes for the plan on the options that do not change the run. Errors: invalid for an unknown
/// platform or budget.
[[nodiscard]] Result<std::vector<std::string>> drain_choice_notes(const rehearsal::Choices& choices,
                                                                  const cluster::Objects& objects);

}  // namespace scout::cli
