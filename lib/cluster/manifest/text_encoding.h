// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace scout::cluster {

/// The text as UTF-8 without a byte order mark. As in kubectl, a byte order mark selects UTF-16,
/// and invalid bytes become U+FFFD. The result is a part of `bytes` or, if they had to be
/// converted, all of `converted`.
[[nodiscard]] std::string_view as_utf8(std::string_view bytes, std::string& converted);

}  // namespace scout::cluster
