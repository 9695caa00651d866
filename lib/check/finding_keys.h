// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "assess/codes.h"
#include "base/result.h"

/// The code, the cause and the subject, which identify a finding from one check to the next.
namespace scout::check {

/// What a check examines.
enum class Topic : std::uint8_t { cluster, kubevirt_upgrade };

/// Errors: invalid, with the nearest code.
[[nodiscard]] Result<assess::Code> parse_code(std::string_view name);

/// Whether a check of this topic can report the code.
[[nodiscard]] bool can_report(Topic topic, assess::Code code);

/// Whether the finding says that input is missing. Nothing keeps it from setting the exit code.
[[nodiscard]] bool is_missing_input(assess::Code code, std::string_view cause);

/// A VM is "vm/NAMESPACE/NAME" whether it has a VMI or not, and the whole cluster is "cluster".
[[nodiscard]] std::string stable_subject(std::string_view subject);

/// A subject without a namespace is in every namespace, and an empty `ns` has every subject.
[[nodiscard]] bool is_in_namespace(std::string_view subject, std::string_view ns);

}  // namespace scout::check
