// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace scout::migration {

/// Returns the endpoint of a spec.sendTo.connectURL, which KubeVirt passes to grpc.NewClient.
/// Strips "dns://[SERVER]/" and "passthrough:///", and returns any other text unchanged.
[[nodiscard]] constexpr std::string_view grpc_endpoint(std::string_view url) {
    for (const std::string_view scheme : {"dns://", "passthrough://"}) {
        const auto slash = url.find('/', scheme.size());
        if (url.starts_with(scheme) && slash != std::string_view::npos && slash + 1 < url.size()) {
            return url.substr(slash + 1);
        }
    }
    return url;
}

}  // namespace scout::migration
