// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>

#include "kube/http/transport.h"
#include "simulation/api/server.h"
#include "simulation/process.h"

namespace scout::simulation {

/// The connections between one start of a replica and the API server.
class ApiTransport final : public kube::Transport {
public:
    ApiTransport(ApiServer& server, Process& process);

    /// Makes the replica an endpoint of the webhooks' Service, until the transport is destroyed.
    /// The handler is called outside the process. Any status but 200 is a failed call.
    void serve_webhooks(WebhookHandler handler);

    [[nodiscard]] Task<Result<kube::HttpResponse>> send(kube::HttpRequest request,
                                                        std::chrono::milliseconds limit) override;
    [[nodiscard]] Task<Result<std::unique_ptr<kube::HttpStream>>> open(
        kube::HttpRequest request, std::chrono::milliseconds limit) override;

private:
    struct Exchange;

    /// With `watch`, the request opens one.
    [[nodiscard]] Task<Result<kube::HttpResponse>> round_trip(kube::HttpRequest request,
                                                              std::chrono::milliseconds limit,
                                                              std::shared_ptr<ApiWatch>* watch);

    ApiServer& server_;
    Process& process_;
    ApiServer::Client& client_;
    std::shared_ptr<WebhookHandler> webhooks_;
};

}  // namespace scout::simulation
