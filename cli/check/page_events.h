// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/array.hpp>

#include "cli/check/check_input.h"

namespace scout::cli {

/// The latest evacuations, failed migrations, evictions and virt-scout Events, newest first.
[[nodiscard]] boost::json::array page_events(const check::Evaluation& input);

}  // namespace scout::cli
