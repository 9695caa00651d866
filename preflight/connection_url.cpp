// SPDX-License-Identifier: Apache-2.0
#include "preflight/connection_url.h"

#include <cstddef>

#include "base/logging.h"
#include "kube/url.h"

namespace scout::preflight {

std::string HostPort::text() const {
    return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" +
           std::to_string(port);
}

Result<HostPort> parse_connection_url(std::string_view text) {
    constexpr std::size_t longest = 270;  // a name has 253 bytes at most
    constexpr std::uint16_t unstated = 443;
    if (constexpr std::string_view of_grpc = "dns:///"; text.starts_with(of_grpc)) {
        text.remove_prefix(of_grpc.size());
    }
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
