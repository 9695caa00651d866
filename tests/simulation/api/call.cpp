// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/call.h"

#include <chrono>
#include <string>
#include <utility>

namespace scout::simulation {
namespace {

bool is_subresource_call(const ApiRequest& request) {
    return request.verb == ApiVerb::evict || request.verb == ApiVerb::cancel_evacuation;
}

/// KubeVirt 1.9's webhooks with the failure policy Fail.
bool needs_virt_api(const ApiRequest& request) {
    const auto kind = request.kind;
    return is_subresource_call(request) ||
           (request.verb != ApiVerb::remove &&
            (kind == ApiKind::vmis || kind == ApiKind::migrations || kind == ApiKind::policies ||
             kind == ApiKind::plugins));
}

}  // namespace

ApiCall::ApiCall(ApiServer& server, ApiRequest request, ApiDone done,
                 std::function<bool()> abandoned)
    : server_(server),
      review_{.request = std::move(request)},
      done_(std::move(done)),
      abandoned_(std::move(abandoned)),
      epoch_(server.gate_.epoch()) {}

void ApiCall::start_after(Duration delay) {
    resume_after(delay, stage_, &ApiCall::start);
}

void ApiCall::resume_after(Duration delay, std::uint64_t stage, Step step) {
    server_.gate_.pass(delay,
                       [self = shared_from_this(), stage, next = std::move(step)](bool delivered) {
                           if (self->stage_ != stage) {
                               return;
                           }
                           ++self->stage_;
                           if (!delivered || self->epoch_ != self->server_.gate_.epoch() ||
                               (self->abandoned_ && self->abandoned_())) {
                               self->finish({.status = 0, .message = "the connection is closed"});
                           } else {
                               next(*self);
                           }
                       });
}

void ApiCall::start() {
    auto& request = review_.request;
    review_.old = server_.store_.get(request.kind, request.ns, request.name);
    if (request.verb == ApiVerb::update && !review_.old && !request.body.empty()) {
        request.verb = ApiVerb::create;  // server-side apply
    }
    if (request.verb == ApiVerb::create) {
        review_.old = nullptr;
        review_.object = request.body;
        if (request.ns.empty()) {
            request.ns = string_at(request.body, {"metadata", "namespace"});
        } else {
            object_at(review_.object, {"metadata"})["namespace"] = request.ns;
        }
    } else if (!is_subresource_call(request)) {
        if (const auto found = check_preconditions(); !found.ok() || request.verb == ApiVerb::get) {
            finish(found);
            return;
        }
    }
    if (request.verb == ApiVerb::update) {
        review_.object = review_.old->json;
        request.edit(review_.object);
    }
    if (needs_virt_api(request)) {
        call_virt_api();
    } else {
        validate();
    }
}

ApiReply ApiCall::check_preconditions() const {
    const auto& request = review_.request;
    const auto& old = review_.old;
    if (!old) {
        return {.status = 404, .message = "not found"};
    }
    if ((!request.uid.empty() && request.uid != old->uid) ||
        (request.version != 0 && request.version != old->version)) {
        return {.status = 409, .message = "the object has been modified"};
    }
    return {.object = old};
}

void ApiCall::call_virt_api() {
    const auto failed = [](ApiCall& call) {
        call.finish({.status = 500, .message = "failed calling virt-api"});
    };
    const auto admit = [](ApiCall& call) {
        const auto& request = call.review_.request;
        auto& server = call.server_;
        if (is_subresource_call(request)) {
            call.review_.old = server.store_.get(request.kind, request.ns, request.name);
        }
        const bool modelled = server.virt_api && request.kind != ApiKind::policies &&
                              request.kind != ApiKind::plugins;
        const auto verdict = modelled ? server.virt_api(call.review_) : ApiReply{};
        if (!verdict.ok() || request.verb == ApiVerb::cancel_evacuation) {
            call.finish(verdict);
        } else {
            call.validate();
        }
    };
    if (server_.virt_api_gate_.health() == ApiHealth::up) {
        resume_after(server_.latency(), stage_, admit);
        return;
    }
    resume_after(std::chrono::seconds{10}, stage_, failed);
    server_.virt_api_gate_.pass(Duration{0}, [self = shared_from_this(), stage = stage_, admit,
                                              failed](bool delivered) {
        self->resume_after(self->server_.latency(), stage, delivered ? Step{admit} : Step{failed});
    });
}

void ApiCall::validate() {
    if (const auto violation = fence_violation(review_); !violation.empty()) {
        finish({.status = 403, .message = std::string{violation}});
        return;
    }
    webhooks_ = matching_webhooks(server_.store_, review_);
    call_next_webhook();
}

void ApiCall::call_next_webhook() {
    if (webhooks_.empty()) {
        commit();
        return;
    }
    const auto webhook = webhooks_.front();
    webhooks_.erase(webhooks_.begin());
    const auto on_response = [webhook](unsigned status, std::string body) -> Step {
        return [webhook, status, text = std::move(body)](ApiCall& call) {
            ApiReply verdict;
            if (status == 200) {
                verdict = apply_admission_response(text, call.review_);
            } else if (webhook.fails_closed) {
                verdict = {.status = 500, .message = "failed calling webhook"};
            }
            if (verdict.ok()) {
                call.call_next_webhook();
            } else {
                call.finish(verdict);
            }
        };
    };
    const auto handler = server_.pick_webhook_handler();
    if (!handler) {
        on_response(0, {})(*this);
        return;
    }
    resume_after(webhook.timeout, stage_, on_response(0, {}));
    (*handler)(webhook.path, encode_admission_review(review_),
               [self = shared_from_this(), stage = stage_, on_response](unsigned status,
                                                                        std::string body) {
                   self->resume_after(self->server_.latency(), stage,
                                      on_response(status, std::move(body)));
               });
}

void ApiCall::commit() {
    const auto& request = review_.request;
    auto& store = server_.store_;
    if (request.verb == ApiVerb::create) {
        if (store.get(request.kind, request.ns, string_at(review_.object, {"metadata", "name"}))) {
            finish({.status = 409, .message = "already exists"});
        } else {
            finish({.status = 201,
                    .object = request.dry_run
                                  ? nullptr
                                  : store.create(request.kind, std::move(review_.object))});
        }
    } else if (store.get(request.kind, request.ns, request.name) != review_.old) {
        start();
    } else if (const auto found = check_preconditions(); !found.ok() || request.dry_run) {
        finish(found);  // an eviction's preconditions come after its admission
    } else if (request.verb == ApiVerb::update) {
        finish({.object = store.replace(request.kind, review_.old, std::move(review_.object))});
    } else {
        finish({.object =
                    store.remove(request.kind, request.ns, request.name, request.grace_seconds)});
    }
}

void ApiCall::finish(const ApiReply& reply) {
    if (server_.on_reply) {
        server_.on_reply(review_.request, reply);
    }
    if (done_) {
        done_(reply);
    }
}

}  // namespace scout::simulation
