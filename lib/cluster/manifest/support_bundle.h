// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

// Harvester's support bundles. rancher/support-bundle-kit edits the API server's JSON as text
// before it writes YAML (toObjCommon in pkg/manager/collectors/common.go): `""` becomes `"null"`,
// and so does a null that follows a key of letters and precedes a comma.

namespace scout::cluster {

/// Whether the file is from a support bundle, judged by its path or by a time that is "null".
[[nodiscard]] bool is_support_bundle_file(std::string_view path, std::string_view text);

/// The value that a string had before; nothing for null. `key` is empty for an entry of a list,
/// and `parent` is the key of the enclosing map or list.
[[nodiscard]] std::optional<std::string> restore_bundle_string(std::string_view text,
                                                               std::string_view key,
                                                               std::string_view parent);

}  // namespace scout::cluster
