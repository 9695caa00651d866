// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "kube/http/transport.h"

namespace scout::test {

/// An API server that reviews access and tokens, and holds its answers where a test wants that.
class ReviewingApi final : public kube::Transport {
public:
    explicit ReviewingApi(asio::io_context& loop) : release(loop, SteadyTime::max()) {}

    Task<Result<kube::HttpResponse>> send(kube::HttpRequest request,
                                          std::chrono::milliseconds /*limit*/) override {
        kube::HttpResponse response;
        if (request.target == "/openid/v1/jwks") {
            response.head.status = 200;
            response.body = keys;
            co_return response;
        }
        const auto review = boost::json::parse(request.body);
        specs.push_back(review.at("spec").as_object());
        most = std::max(most, ++under_way);
        if (held) {
            co_await release.async_wait(as_result);
        }
        --under_way;
        const auto state = co_await asio::this_coro::cancellation_state;
        if (state.cancelled() != asio::cancellation_type::none) {
            co_return fail(Errc::cancelled, "given up");
        }
        if (away) {
            co_return fail(Errc::unavailable, "connection refused");
        }
        response.head.status = http_status;
        const auto& spec = review.at("spec").as_object();
        if (spec.contains("token")) {
            response.body = token_review;
            co_return response;
        }
        const boost::json::object status{{"allowed", allows(spec)}, {"reason", reason}};
        response.body = boost::json::serialize(boost::json::object{{"status", status}});
        co_return response;
    }
    Task<Result<std::unique_ptr<kube::HttpStream>>> open(
        kube::HttpRequest /*request*/, std::chrono::milliseconds /*limit*/) override {
        co_return fail(Errc::cancelled, "no watches here");
    }

    asio::steady_timer release;
    bool held = false;
    bool away = false;
    unsigned http_status = 201;
    /// The published signing keys, as a JWK set.
    std::string keys;
    /// The response body for every TokenReview.
    std::string token_review;
    /// Decides a SubjectAccessReview by its spec.
    std::function<bool(const boost::json::object&)> allows = [](const auto& /*spec*/) {
        return true;
    };
    std::string reason;
    std::vector<boost::json::object> specs;
    std::size_t under_way = 0;
    std::size_t most = 0;
};

}  // namespace scout::test
