// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <boost/asio/ip/tcp.hpp>

#include "base/result.h"

/// Addresses that others name, and our own. Any thread.
namespace scout::probe {

using Address = boost::asio::ip::address;
using Endpoint = boost::asio::ip::tcp::endpoint;

/// Of a literal one; one of IPv4 within IPv6 is the former. Errors: invalid.
[[nodiscard]] Result<Address> parse_address(const std::string& text);
/// "10.0.0.1:9185", "[fd00::1]:9185"
[[nodiscard]] std::string to_text(const Endpoint& endpoint);

/// Errors: refused for what is no single host, and unless `local_too` for loopback, link-local
/// and the clouds' metadata services.
[[nodiscard]] Status may_dial(const Address& address, bool local_too);

/// As KubeVirt's FindMigrationIP: the first of migration0 that is not link-local; none without.
[[nodiscard]] std::optional<Address> migration_address();
/// The interface that has it; empty if none has.
[[nodiscard]] std::string interface_of(const Address& address);
/// Of that interface, in bytes; 0 if there is none.
[[nodiscard]] std::uint32_t mtu_of(const Address& address);

}  // namespace scout::probe
