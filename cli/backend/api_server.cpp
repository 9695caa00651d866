// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/api_server.h"

#include <random>
#include <utility>

#include "base/logging.h"
#include "cli/backend/run_task.h"

namespace scout::cli {
namespace {

kube::ClientConfig client_config(const kube::ClusterAccess& access) {
    kube::ClientConfig config;
    config.seed = std::random_device{}();
    if (access.request_timeout) {
        config.attempt_limit = *access.request_timeout;
        config.attempts = 1;
    }
    return config;
}

}  // namespace

ApiServer::ApiServer(const kube::ClusterAccess& access, const Clock& clock)
    : transport(loop.get_executor(), access, clock),
      client(transport, clock, client_config(access)),
      may_sign_in(access.exec.has_value()) {}

kube::ApiResult<std::string> ApiServer::get_once(const std::string& path,
                                                 std::chrono::milliseconds timeout,
                                                 const std::string& accept) {
    const kube::CallName call{.verb = "get", .resource = {.plural = path}};
    const kube::HttpRequest request{.target = path, .accept = accept};
    auto response = run_task(loop, transport.send(request, timeout));
    // The time may have gone into signing in, which is done now.
    if (!response && response.error().code == Errc::timed_out &&
        std::exchange(may_sign_in, false)) {
        response = run_task(loop, transport.send(request, timeout));
    }
    if (!response) {
        return tl::unexpected(kube::api_error(call, std::move(response.error())));
    }
    constexpr unsigned ok = 200;
    if (response->head.status != ok) {
        return tl::unexpected(kube::api_error(call, response->head, response->body));
    }
    return std::move(response->body);
}

Result<kube::ClusterAccess> access_to_change(const AccessRequest& request) {
    // What is wrong is in the answer; the client's own words are for daemons.
    if (auto logging = set_up_logging({.level = "off"}, true); !logging) {
        return fail(std::move(logging.error()));
    }
    return find_access(request);
}

}  // namespace scout::cli
