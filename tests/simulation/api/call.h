// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "simulation/api/request.h"
#include "simulation/api/server.h"
#include "simulation/api/webhooks.h"

namespace scout::simulation {

/// One request for an object inside the server. A write passes its preconditions, virt-api, the
/// fences and the aggregator's webhooks. It starts again if the object has changed meanwhile.
class ApiCall : public std::enable_shared_from_this<ApiCall> {
public:
    /// `abandoned` says whether the client has closed its connection.
    ApiCall(ApiServer& server, ApiRequest request, ApiDone done,
            std::function<bool()> abandoned = {});

    void start();
    void start_after(Duration delay);

private:
    using Step = std::function<void(ApiCall&)>;

    /// Of the steps that are scheduled for one stage, only the first runs: a response or its
    /// timeout.
    void resume_after(Duration delay, std::uint64_t stage, Step step);
    [[nodiscard]] ApiReply check_preconditions() const;
    void call_virt_api();
    void validate();
    void call_next_webhook();
    void commit();
    void finish(const ApiReply& reply);

    ApiServer& server_;
    ApiReview review_;
    ApiDone done_;
    std::function<bool()> abandoned_;
    std::uint64_t epoch_;
    std::uint64_t stage_ = 0;
    std::vector<ApiWebhook> webhooks_;  ///< that are still to be called
};

}  // namespace scout::simulation
