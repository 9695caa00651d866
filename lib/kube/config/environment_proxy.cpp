// SPDX-License-Identifier: Apache-2.0
#include "kube/config/environment_proxy.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/algorithm/string.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>

namespace scout::kube {
namespace {

namespace ip = boost::asio::ip;

bool is_in_range(const ip::address& address, const std::string& cidr) {
    boost::system::error_code error;
    if (address.is_v4()) {
        const auto range = ip::make_network_v4(cidr, error);
        return !error &&
               range.network() == ip::network_v4(address.to_v4(), range.prefix_length()).network();
    }
    const auto range = ip::make_network_v6(cidr, error);
    return !error &&
           range.network() == ip::network_v6(address.to_v6(), range.prefix_length()).network();
}

bool matches_domain(std::string_view host, std::string_view entry) {
    if (entry.starts_with("*.")) {
        entry.remove_prefix(1);
    }
    return entry.starts_with('.') ? host.ends_with(entry)
                                  : host == entry || host.ends_with("." + std::string{entry});
}

bool bypasses_proxy(const ServerAddress& server, const std::string& no_proxy) {
    const auto host = boost::algorithm::to_lower_copy(server.host);
    boost::system::error_code is_name;
    const auto address = ip::make_address(host, is_name);
    if (is_name ? host == "localhost" : address.is_loopback()) {
        return true;
    }
    std::vector<std::string> entries;
    boost::algorithm::split(entries, boost::algorithm::to_lower_copy(no_proxy),
                            [](char c) { return c == ',' || c == ' '; });
    const auto port = ":" + std::to_string(server.port);
    return std::ranges::any_of(entries, [&server, &host, &address, &is_name,
                                         &port](const std::string& entry) {
        if (entry == "*" || entry == host || entry == server.authority()) {
            return true;
        }
        if (!is_name) {
            return is_in_range(address, entry);
        }
        return !entry.empty() && matches_domain(entry.ends_with(port) ? host + port : host, entry);
    });
}

}  // namespace

Result<std::optional<ProxyAddress>> proxy_for(const ServerAddress& server,
                                              const ProxyVariables& variables) {
    const auto& url = variables.https_proxy;
    if (url.empty() || !server.tls || bypasses_proxy(server, variables.no_proxy)) {
        return std::optional<ProxyAddress>{};
    }
    auto proxy = parse_proxy_url(url.find("://") == std::string::npos ? "http://" + url : url);
    if (!proxy) {
        proxy.error().message += "; to connect directly, add " + server.host + " to NO_PROXY";
        return fail(std::move(proxy.error()).within("HTTPS_PROXY"));
    }
    return std::optional{*std::move(proxy)};
}

}  // namespace scout::kube
