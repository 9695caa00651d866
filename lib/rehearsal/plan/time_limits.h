// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/policy/migration_numbers.h"
#include "rehearsal/procedure.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

inline constexpr std::string_view deadline_cause = "deadline";
inline constexpr std::string_view window_cause = "window";

/// The step's first migration without an expected duration, or null.
[[nodiscard]] const Migration* untimed_migration(const Step& step);

/// Adds the nodes' own upgrades to the times, and compares the steps with the drain deadline and
/// the window. Call it after add_forecasts().
void add_time_limits(const Procedure& procedure, const Choices& choices,
                     const cluster::MoveLimits& limits, Rehearsal& result);

/// One sentence for each overrun that makes the verdict unknown.
[[nodiscard]] std::vector<std::string> unknown_overruns(const Rehearsal& rehearsal);

/// Whether the warning repeats one of Rehearsal::overruns.
[[nodiscard]] bool is_overrun(const Warning& warning);

}  // namespace scout::rehearsal
