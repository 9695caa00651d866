// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "kube/config/access.h"

namespace scout::kube {

/// The values of HTTPS_PROXY and NO_PROXY.
struct ProxyVariables {
    std::string https_proxy;
    std::string no_proxy;
};

/// The proxy that kubectl would use for this server, if any. Loopback addresses need none.
/// NO_PROXY lists `*`, domains, addresses and CIDR ranges; domains and addresses may have a port.
[[nodiscard]] Result<std::optional<ProxyAddress>> proxy_for(const ServerAddress& server,
                                                            const ProxyVariables& variables);

}  // namespace scout::kube
