// SPDX-License-Identifier: Apache-2.0
#include "kube/http/resolve.h"

#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>

#include "base/async/offload.h"
#include "base/logging.h"

namespace scout::kube {
namespace {

using asio::ip::tcp;
using Endpoints = std::vector<tcp::endpoint>;

Result<Endpoints> look_up(const std::string& host, std::uint16_t port) {
    asio::io_context unused{1};
    boost::system::error_code error;
    const auto found = tcp::resolver(unused).resolve(host, std::to_string(port),
                                                     tcp::resolver::numeric_service, error);
    if (error || found.empty()) {
        return fail(Errc::unavailable, error ? error.message() : "no address");
    }
    return Endpoints(found.begin(), found.end());
}

/// Not the thread that Asio has for look-ups: a loop that is destroyed waits for that one.
BlockingPool& resolvers() {
    static auto* const pool = new BlockingPool(4);
    return *pool;
}

}  // namespace

Task<Result<Endpoints>> resolve(std::string host, std::uint16_t port,
                                std::chrono::milliseconds limit) {
    boost::system::error_code no_address;
    const auto address = asio::ip::make_address(host, no_address);
    if (!no_address) {
        co_return Endpoints{tcp::endpoint{address, port}};
    }
    auto ask = [host, port] { return look_up(host, port); };
    auto found = co_await offload(resolvers(), limit, std::move(ask));
    if (!found) {
        co_return fail(std::move(found.error()).within("resolve " + log_value(host)));
    }
    co_return found;
}

}  // namespace scout::kube
