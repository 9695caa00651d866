// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/config/access.h"

namespace scout::cli {

/// The flags that say how to reach the API server.
struct AccessRequest {
    std::string kubeconfig;  ///< empty: KUBECONFIG, ~/.kube/config, the pod that we are in
    std::string context;
    bool insecure = false;  ///< a kubeconfig may ask not to check the server's certificate
    std::string as_user = {};
    std::vector<std::string> as_groups = {};
    std::string request_timeout = {};
    /// The only namespace that the caller needs lists of; empty: all.
    std::string list_ns = {};
};

/// kubectl's syntax: whole seconds ("30") or a Go duration ("1m30s", "0.5s"). Empty for "0".
[[nodiscard]] Result<std::optional<std::chrono::milliseconds>> parse_request_timeout(
    std::string_view text);

/// Checks the flags without reading a kubeconfig. Errors: invalid.
[[nodiscard]] Status check_access_flags(const AccessRequest& request);

/// Errors: as of check_access_flags() and kube::find_access().
[[nodiscard]] Result<kube::ClusterAccess> find_access(const AccessRequest& request);

}  // namespace scout::cli
