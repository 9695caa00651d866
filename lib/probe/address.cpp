// SPDX-License-Identifier: Apache-2.0
#include "probe/address.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include "base/logging.h"
#include "base/os/unique_fd.h"
#include "base/releaser.h"
#include "probe/facts.h"

namespace scout::probe {
namespace {

namespace ip = boost::asio::ip;

Address unmapped(const Address& address) {
    return address.is_v6() && address.to_v6().is_v4_mapped()
               ? ip::make_address_v4(ip::v4_mapped, address.to_v6())
               : address;
}

bool is_link_local(const Address& address) {
    constexpr unsigned of_v4 = 0xa9fe;  // 169.254
    return address.is_v6() ? address.to_v6().is_link_local()
                           : address.to_v4().to_uint() >> 16U == of_v4;
}

std::vector<std::pair<std::string, Address>> own_addresses() {
    std::vector<std::pair<std::string, Address>> all;
    ifaddrs* first = nullptr;
    if (::getifaddrs(&first) != 0) {
        return all;
    }
    const std::unique_ptr<ifaddrs, Releaser<::freeifaddrs>> held{first};
    for (const auto* each = first; each != nullptr; each = each->ifa_next) {
        const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
        if (family == AF_INET || family == AF_INET6) {
            Endpoint one;
            std::memcpy(one.data(), each->ifa_addr,
                        family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
            all.emplace_back(each->ifa_name, one.address());
        }
    }
    return all;
}

}  // namespace

Result<Address> parse_address(const std::string& text) {
    boost::system::error_code error;
    const auto address = ip::make_address(text, error);
    if (error) {
        return fail(Errc::invalid, "expected an IP address, found " + log_value(text));
    }
    return unmapped(address);
}

std::string to_text(const Endpoint& endpoint) {
    return fmt::format(fmt::runtime(endpoint.address().is_v6() ? "[{}]:{}" : "{}:{}"),
                       endpoint.address().to_string(), endpoint.port());
}

Status may_dial(const Address& address, bool local_too) {
    // Those that are not link-local: of AWS, Google, Alibaba, Azure and Oracle.
    constexpr std::array<std::string_view, 5> metadata{
        "fd00:ec2::254", "fd20:ce::254", "100.100.100.200", "168.63.129.16", "192.0.0.192"};
    const auto plain = unmapped(address);
    const auto text = plain.to_string();
    if (plain.is_unspecified() || plain.is_multicast() || plain == ip::address_v4::broadcast()) {
        return fail(Errc::refused, "expected the address of one host, found " + text);
    }
    const bool local = plain.is_loopback() || is_link_local(plain) ||
                       text.find('%') != std::string::npos ||
                       std::ranges::count(metadata, text) > 0;
    if (local && !local_too) {
        return fail(Errc::refused,
                    text +
                        " is a loopback, link-local or metadata address, which is only allowed "
                        "with preflight.allowLocalAddresses in the ScoutConfig");
    }
    return {};
}

std::optional<Address> migration_address() {
    for (const auto& [name, address] : own_addresses()) {
        if (name == migration_interface && !is_link_local(address)) {
            return address;
        }
    }
    return std::nullopt;
}

std::string interface_of(const Address& address) {
    for (const auto& [name, own] : own_addresses()) {
        if (own == address) {
            return name;
        }
    }
    return {};
}

std::uint32_t mtu_of(const Address& address) {
    const UniqueFd any{::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    ifreq asked{};
    interface_of(address).copy(asked.ifr_name, IFNAMSIZ - 1);
    return ::ioctl(any.get(), SIOCGIFMTU, &asked) == 0 ? static_cast<std::uint32_t>(asked.ifr_mtu)
                                                       : 0;
}

}  // namespace scout::probe
