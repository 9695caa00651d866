// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/check/check_input.h"

namespace scout::cli {

/// The JSON that page/page.js renders. It is private to the page, and may change in any release.
[[nodiscard]] std::string page_data(const Session& session, const check::Evaluation& input,
                                    const Report& report, bool is_filtered);

}  // namespace scout::cli
