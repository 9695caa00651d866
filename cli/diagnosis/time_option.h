// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/result.h"
#include "kube/json/timestamps.h"

namespace scout::cli {

/// Parses the value of --at. Returns nothing if the flag is not set. Errors: invalid.
[[nodiscard]] inline Result<std::optional<WallTime>> parse_at_option(const std::string& text) {
    if (text.empty()) {
        return std::optional<WallTime>{};
    }
    auto time = kube::parse_time(text);
    if (!time) {
        return fail(
            Errc::invalid,
            fmt::format("--at must be a time such as 2026-11-27T23:06:39Z, found '{}'", text));
    }
    return time;
}

}  // namespace scout::cli
