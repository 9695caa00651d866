// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/connection_url.h"

#include <cstddef>

#include <boost/algorithm/string/case_conv.hpp>
#include <fmt/format.h>

#include "base/logging.h"
#include "base/text/number.h"
#include "kube/config/url.h"
#include "migration/placement/connect_url.h"
#include "probe/address.h"

namespace scout::preflight {

namespace {

/// Of an address its family and bits, of a name its small letters.
std::string key_of_host(const std::string& host) {
    const auto address = probe::parse_address(host);
    if (!address) {
        return "n" + boost::algorithm::to_lower_copy(host) + " ";
    }
    return address->is_v4() ? fmt::format("4{:032b}", address->to_v4().to_uint())
                            : fmt::format("6{:08b}", fmt::join(address->to_v6().to_bytes(), ""));
}

/// What it matches has keys that begin with it; empty: it matches nothing.
std::string key_of(const std::string& text) {
    if (const auto slash = text.find('/'); slash != std::string::npos) {
        const auto key = key_of_host(text.substr(0, slash));
        const auto bits = whole_number(text.substr(slash + 1));
        return bits && key[0] != 'n' && *bits < key.size() ? key.substr(0, 1 + *bits) : "";
    }
    if (text.find(':') == std::string::npos || probe::parse_address(text)) {
        return key_of_host(text);
    }
    const auto url = parse_connection_url(text);
    return url ? fmt::format("{}{:5}", key_of_host(url->host), url->port) : "";
}

}  // namespace

bool hosts_overlap(const std::string& one, const std::string& other) {
    const auto a = key_of(one);
    const auto b = key_of(other);
    return !a.empty() && !b.empty() && (a.starts_with(b) || b.starts_with(a));
}

std::string HostPort::text() const {
    return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" +
           std::to_string(port);
}

Result<HostPort> parse_connection_url(std::string_view text) {
    constexpr std::size_t longest = 270;  // a name has 253 bytes at most
    constexpr std::uint16_t unstated = 443;
    text = migration::grpc_endpoint(text);
    const auto url = kube::parse_url(
        std::string{text.find("://") == std::string_view::npos ? "https://" : ""}.append(text));
    if (text.size() > longest || !url || url->scheme != "https" || url->user_info ||
        url->path.size() > 1) {
        return fail(Errc::invalid,
                    "expected a connection URL as host:port or https://host:port, found " +
                        log_value(text));
    }
    return HostPort{url->host, url->port == 0 ? unstated : url->port};
}

}  // namespace scout::preflight
