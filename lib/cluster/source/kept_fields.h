// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

/// The longer lists of fields for the table of kinds.
namespace scout::cluster::kept {

/// Puts `parent` in front of each of the space-separated fields.
[[nodiscard]] std::string under(std::string_view parent, std::string_view fields);

[[nodiscard]] std::string vm_fields();
[[nodiscard]] std::string vmi_fields();
/// collect::redact() reduces command, args and lifecycle further.
[[nodiscard]] std::string pod_fields();
[[nodiscard]] std::string kubevirt_fields();

}  // namespace scout::cluster::kept
