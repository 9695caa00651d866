// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace scout::migration {

/// Ranks x86 CPU models by name, and returns the most capable one. Returns nothing if there are
/// several and one of the names is not known, because that model may be the best.
[[nodiscard]] std::optional<std::string> most_capable_model(const std::vector<std::string>& models);

}  // namespace scout::migration
