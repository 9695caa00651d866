// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace scout::cluster {

/// Whether a plain YAML scalar is true, false, null or an integer, spelled as in JSON.
[[nodiscard]] bool is_json_literal(std::string_view scalar);

/// The JSON for a plain scalar that kubectl reads as null, a boolean or a number (YAML 1.1: `~`,
/// `Yes`, `0x1F`, `1_000`); empty if it is a string. A whole float such as 2e+09 becomes an
/// integer.
[[nodiscard]] std::string resolve_yaml_scalar(std::string_view scalar);

/// Whether Kubernetes objects use this key for a map of strings, such as `labels`.
[[nodiscard]] bool is_string_map(std::string_view key);

/// Appends the text as a JSON string.
void append_json_string(std::string& out, std::string_view text);

}  // namespace scout::cluster
