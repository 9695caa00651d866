// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "drain/run/run_state.h"

namespace scout::drain {

/// The event that accounts for each VM of the run.
[[nodiscard]] Event summary_of(const RunState& run);

/// The last line of a successful run.
[[nodiscard]] std::string success_text(const RunState& run);

}  // namespace scout::drain
