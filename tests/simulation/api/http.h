// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "kube/http/transport.h"
#include "simulation/api/request.h"
#include "simulation/api/selector.h"

namespace scout::simulation {

/// A list or a watch.
struct ApiQuery {
    ApiKind kind = ApiKind::nodes;
    ApiSelector selector;
    std::optional<std::uint64_t> version;  ///< without it, a watch starts with a streaming list
    std::chrono::seconds timeout{0};
};

/// Empty if the request is no list or watch. Both decoders throw std::logic_error for a request
/// that is not simulated, so that it cannot pass for a fault.
[[nodiscard]] std::optional<ApiQuery> decode_api_query(const kube::HttpRequest& http);
[[nodiscard]] ApiRequest decode_api_request(const kube::HttpRequest& http);

/// The object, or a Status.
[[nodiscard]] std::string encode_api_reply(const ApiReply& reply);
/// A list always has one page, because the API allows a server to ignore `limit`.
[[nodiscard]] std::string encode_api_list(const ApiStore& store, const ApiQuery& query);

}  // namespace scout::simulation
