// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "collect/lists.h"

namespace scout::collect {

/// The object as one line of JSON, with its apiVersion and kind, and with only the fields and
/// annotations that commands read. Errors: invalid (not a named object).
[[nodiscard]] Result<std::string> redact(const List& list, std::string_view object);

/// Removes the user, password and query of every URL in the text.
[[nodiscard]] std::string without_url_credentials(std::string_view text);

}  // namespace scout::collect
