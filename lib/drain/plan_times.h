// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "drain/plan.h"
#include "drain/progress.h"
#include "drain/task.h"

namespace scout::drain {

/// The code of a plan's warning, and the reason of a run's end, if no node fits into the window.
inline constexpr std::string_view window_too_short = "window-too-short";

/// Adds what --node-time, --window, --drain-deadline and the measured steps say about the plan.
void add_times(const Task& task, const Progress& progress, Plan& plan);

}  // namespace scout::drain
