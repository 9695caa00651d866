// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include <boost/asio/io_context.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "cli/backend/cluster_access.h"
#include "kube/client/client.h"
#include "kube/config/access.h"
#include "kube/http/http_transport.h"

namespace scout::cli {

/// The API server, with the user's own rights, for single requests. The clock
/// outlives it.
struct ApiServer {
    ApiServer(const kube::ClusterAccess& access, const Clock& clock);

    /// One blocking GET without retries, for requests that must fail quickly.
    [[nodiscard]] kube::ApiResult<std::string> get_once(
        const std::string& path, std::chrono::milliseconds timeout,
        const std::string& accept = "application/json");

    asio::io_context loop{1};
    kube::HttpTransport transport;
    kube::Client client;
    bool may_sign_in;  ///< a credential plugin may still have to run
};

/// Errors: as of find_access().
[[nodiscard]] Result<kube::ClusterAccess> access_to_change(const AccessRequest& request);

}  // namespace scout::cli
