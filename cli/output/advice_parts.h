// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "migration/remedy/advice.h"

namespace scout::cli {

/// Sets `commands`, `actions`, `cost` and `risks`.
void add_advice_keys(boost::json::object& object, const remedy::Advice& advice);

/// "Fix: ", or "Fix (a restart): ".
[[nodiscard]] std::string fix_label(std::string_view cost, std::string_view title = "Fix");

/// The fix and its first command as one text.
[[nodiscard]] std::string fix_with_command(const remedy::Advice& advice);

}  // namespace scout::cli
