// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/api/request.h"

/// The admission rules that the manifests in daemonset/base install.
namespace scout::simulation {

/// A webhook of the aggregator.
struct ApiWebhook {
    const char* path = "";
    std::chrono::seconds timeout{0};
    bool fails_closed = false;  ///< the failure policy is Fail, not Ignore
};

/// The webhooks of launcher-grace.yaml and policy-lint.yaml that match, in order.
[[nodiscard]] std::vector<ApiWebhook> matching_webhooks(const ApiStore& store,
                                                        const ApiReview& review);

/// Why fences.yaml forbids the write; empty if it does not. Only the rules that depend on an
/// object's state are here, because only they can decide a race.
[[nodiscard]] std::string_view fence_violation(const ApiReview& review);

[[nodiscard]] std::string encode_admission_review(const ApiReview& review);
/// Applies the response's patch to the object, and returns its verdict.
[[nodiscard]] ApiReply apply_admission_response(std::string_view body, ApiReview& review);

}  // namespace scout::simulation
