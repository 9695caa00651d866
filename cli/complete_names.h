// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
class Option;
}  // namespace CLI

namespace scout::cli {

/// Completion scripts run `scoutctl __complete CURRENT WORD...`, with the words before the cursor.
inline constexpr std::string_view complete_names_command = "__complete";

enum class NameKind : std::uint8_t { none, vm, node, ns, storage_class };

/// By the option's type name, or else by its name: VM, NODE, NAMESPACE or CLASS.
[[nodiscard]] NameKind name_kind(const CLI::Option& option);

/// The names that `current` can become, one a line, from the cluster or dump that `words` address.
/// Empty on any error. No name needs quoting in a shell.
[[nodiscard]] std::string complete_names(const CLI::App& app, const std::vector<std::string>& words,
                                         const std::string& current, const Clock& clock);

}  // namespace scout::cli
