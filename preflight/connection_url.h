// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace scout::preflight {

struct HostPort {
    std::string host;  ///< IPv6 without brackets
    std::uint16_t port = 0;

    [[nodiscard]] std::string text() const;
};

/// "host:port" or "https://host:port" (design §8); without a port 443, as gRPC has it. Errors:
/// invalid. Pure.
[[nodiscard]] Result<HostPort> parse_connection_url(std::string_view text);

}  // namespace scout::preflight
