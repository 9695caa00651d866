// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace scout::preflight {

/// Of KubeVirt's synchronization controller, unless another one is configured.
inline constexpr std::uint16_t usual_sync_port = 9185;

struct HostPort {
    std::string host;  ///< IPv6 without brackets
    std::uint16_t port = 0;

    [[nodiscard]] std::string text() const;
};

/// "host:port" or "https://host:port" (design §8); without a port 443, as gRPC has it. Errors:
/// invalid. Pure.
[[nodiscard]] Result<HostPort> parse_connection_url(std::string_view text);

[[nodiscard]] inline bool is_network(const std::string& host) {
    return host.find('/') != std::string::npos;
}

/// Whether a connection URL can match both. Each is a host, "host:port" or a network,
/// "10.2.0.0/16"; what is none of these matches nothing. Pure.
[[nodiscard]] bool hosts_overlap(const std::string& one, const std::string& other);

}  // namespace scout::preflight
