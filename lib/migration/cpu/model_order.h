// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace scout::migration {

/// The most capable of these x86 CPU models, judged by their names alone. Returns nothing if there
/// is a choice and one of the names is not known, because that model may be the best.
[[nodiscard]] std::optional<std::string> most_capable_model(const std::vector<std::string>& models);

}  // namespace scout::migration
