// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace scout::check {

/// Every cause that a finding can have.
[[nodiscard]] std::vector<std::string> known_causes();

}  // namespace scout::check
