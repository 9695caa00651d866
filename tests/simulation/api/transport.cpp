// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/transport.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/async/alarm.h"
#include "simulation/api/call.h"
#include "simulation/api/http.h"

namespace scout::simulation {
namespace {

class ApiStream final : public kube::HttpStream {
public:
    ApiStream(Process& process, kube::HttpResponse response, std::shared_ptr<ApiWatch> watch)
        : process_(process),
          response_(std::move(response)),
          alarm_(process.loop()),
          watch_(std::move(watch)) {
        if (watch_) {
            watch_->on_readable = [this] { alarm_.ring(); };
        }
    }

    [[nodiscard]] const kube::HttpHead& head() const override { return response_.head; }

    Task<Result<std::optional<std::string_view>>> next_line(Duration silence) override {
        const auto deadline = process_.scheduler().now() + silence;
        for (bool waits = process_.alive(); waits && process_.alive();) {
            switch (watch_ ? watch_->take(line_) : ApiWatch::Next::ended) {
                case ApiWatch::Next::line:
                    co_return kube::PaddedText::of(line_).view();
                case ApiWatch::Next::ended:
                    co_return std::nullopt;
                case ApiWatch::Next::broken:
                    co_return fail(Errc::unavailable, "connection reset");
                case ApiWatch::Next::nothing:
                    break;
            }
            const auto left = std::chrono::ceil<Duration>(deadline - process_.scheduler().now());
            if (left.count() <= 0) {
                co_return fail(Errc::timed_out, "timed out");
            }
            waits = co_await alarm_.wait(left);
        }
        co_return fail(Errc::cancelled, "cancelled");
    }

    Task<Result<std::string>> rest(Duration /*limit*/) override { co_return response_.body; }

private:
    Process& process_;
    kube::HttpResponse response_;
    Alarm alarm_;
    std::shared_ptr<ApiWatch> watch_;  ///< its only owner; null after an error status
    std::string line_;
};

}  // namespace

/// One request and its response. It can outlive the process that sent it.
struct ApiTransport::Exchange : std::enable_shared_from_this<Exchange> {
    ApiServer* server = nullptr;
    ApiServer::Client* client = nullptr;
    std::string sender;
    kube::HttpRequest request;
    bool opens_watch = false;
    std::weak_ptr<Alarm> caller;  ///< expires when the client closes the connection
    std::shared_ptr<ApiWatch> watch;
    kube::HttpResponse response;  ///< status 0: the connection broke
    bool responded = false;

    void send() {
        client->link.pass(server->latency(), [self = shared_from_this()](bool sent) {
            if (!sent || self->server->reachable()) {
                self->serve(sent);
            } else {
                self->server->gate_.pass(Duration{0},
                                         [self](bool arrived) { self->serve(arrived); });
            }
        });
    }

    void serve(bool arrived) {
        // The server does not always notice a closed connection before it writes.
        if (!arrived || (caller.expired() && server->random_.below(2) == 0)) {
            respond(0, {});
            return;
        }
        if (server->on_request) {
            server->on_request(sender, request);
        }
        if (server->random_.below(100) < server->faults.error_percent) {
            respond(500,
                    encode_api_reply({.status = 500, .message = "etcdserver: leader changed"}));
        } else if (auto query = decode_api_query(request); !query) {
            std::make_shared<ApiCall>(
                *server, decode_api_request(request),
                [self = shared_from_this()](const ApiReply& reply) {
                    self->respond(reply.status, encode_api_reply(reply));
                },
                [weak = caller] { return weak.expired(); })
                ->start();
        } else if (opens_watch) {
            watch = server->watch(*client, std::move(*query));
            respond(200, {});
        } else {
            respond(200, encode_api_list(server->store_, *query));
        }
    }

    void respond(unsigned status, std::string body) {
        const bool lost = server->random_.below(100) < server->faults.lost_reply_percent;
        response.body = std::move(body);
        client->link.pass(server->latency(),
                          [self = shared_from_this(), status, lost](bool delivered) {
                              self->response.head.status = delivered && !lost ? status : 0;
                              self->responded = true;
                              if (const auto alarm = self->caller.lock()) {
                                  alarm->ring();
                              }
                          });
    }
};

ApiTransport::ApiTransport(ApiServer& server, Process& process)
    : server_(server), process_(process), client_(server.client_named(process.name())) {}

void ApiTransport::serve_webhooks(WebhookHandler handler) {
    webhooks_ = std::make_shared<WebhookHandler>(std::move(handler));
    client_.webhooks = webhooks_;
}

Task<Result<kube::HttpResponse>> ApiTransport::send(kube::HttpRequest request, Duration limit) {
    return round_trip(std::move(request), limit, nullptr);
}

Task<Result<std::unique_ptr<kube::HttpStream>>> ApiTransport::open(kube::HttpRequest request,
                                                                   Duration limit) {
    std::shared_ptr<ApiWatch> watch;
    auto response = co_await round_trip(std::move(request), limit, &watch);
    if (!response) {
        co_return fail(std::move(response.error()));
    }
    co_return std::make_unique<ApiStream>(process_, std::move(*response), std::move(watch));
}

Task<Result<kube::HttpResponse>> ApiTransport::round_trip(kube::HttpRequest request, Duration limit,
                                                          std::shared_ptr<ApiWatch>* watch) {
    if (!process_.alive() || limit.count() <= 0) {
        co_return fail(process_.alive() ? Errc::timed_out : Errc::cancelled, "nothing was sent");
    }
    const auto alarm = std::make_shared<Alarm>(process_.loop());
    const auto exchange = std::make_shared<Exchange>();
    exchange->server = &server_;
    exchange->client = &client_;
    exchange->sender = process_.name();
    exchange->request = std::move(request);
    exchange->opens_watch = watch != nullptr;
    exchange->caller = alarm;
    exchange->send();
    const bool waited = co_await alarm->wait(limit);
    if (!waited || !process_.alive()) {
        co_return fail(Errc::cancelled, "cancelled");
    }
    if (!exchange->responded) {
        co_return fail(Errc::timed_out, "timed out");
    }
    if (exchange->response.head.status == 0) {
        co_return fail(Errc::unavailable, "connection refused or reset");
    }
    if (watch != nullptr) {
        *watch = std::move(exchange->watch);
    }
    co_return std::move(exchange->response);
}

}  // namespace scout::simulation
