// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "base/yaml/yaml_fault.h"

// Forms that libyaml refuses, but that configuration files of 0.6.0 and 0.7.0 may contain.

namespace scout {

/// Replaces the bytes of control characters and of invalid UTF-8, such as a Latin-1 comment, with
/// private-use characters. UTF-16 is returned unchanged.
[[nodiscard]] std::string mask_yaml_bytes(std::string_view text);

/// Restores the masked bytes in a scalar.
[[nodiscard]] std::string unmask_yaml_bytes(std::string_view scalar);

/// Rewrites the character at the fault if it is one of these: a tab before a comment, a line end or
/// a list item's value; the escape `\'`; a colon that starts a value, as in `[:80]`; punctuation in
/// an anchor's name. False if it is none of them.
[[nodiscard]] bool repair_yaml(std::string& text, const YamlFault& fault);

}  // namespace scout
