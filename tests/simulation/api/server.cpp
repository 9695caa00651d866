// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/server.h"

#include <cstddef>
#include <utility>

#include "simulation/api/call.h"

namespace scout::simulation {

ApiServer::ApiServer(Scheduler& scheduler, std::uint64_t seed)
    : scheduler_(scheduler),
      random_(seed),
      store_(scheduler, random_.next()),
      gate_(scheduler),
      virt_api_gate_(scheduler) {
    store_.observe([this](const ApiChange& change) {
        for (const auto& weak : watches_.at(static_cast<std::size_t>(change.kind))) {
            if (const auto open = weak.lock()) {
                open->add(change);
            }
        }
    });
}

void ApiServer::call(ApiRequest request, ApiDone done) {
    std::make_shared<ApiCall>(*this, std::move(request), std::move(done))->start_after(latency());
}

void ApiServer::set_health(ApiHealth health) {
    if (gate_.health() == ApiHealth::down) {
        oldest_version_ = store_.version();
    }
    gate_.set(health);
    each_watch(&ApiWatch::wake);
}

void ApiServer::set_partitioned(const std::string& client, bool partitioned) {
    client_named(client).link.set(partitioned ? ApiHealth::paused : ApiHealth::up);
    each_watch(&ApiWatch::wake);
}

void ApiServer::reset_connections(const std::string& client) {
    client_named(client).link.set(ApiHealth::down);
    set_partitioned(client, false);
}

void ApiServer::stall_watches(const std::string& client, ApiKind kind, Duration time) {
    client_named(client).stalled_until.at(static_cast<std::size_t>(kind)) = scheduler_.now() + time;
    scheduler_.after(time, [this] { each_watch(&ApiWatch::wake); });
}

void ApiServer::expire_watches() {
    oldest_version_ = store_.version();
    each_watch(&ApiWatch::expire);
}

ApiServer::Client& ApiServer::client_named(const std::string& name) {
    return clients_.try_emplace(name, scheduler_).first->second;
}

std::shared_ptr<ApiWatch> ApiServer::watch(const Client& client, ApiQuery query) {
    const auto kind = static_cast<std::size_t>(query.kind);
    const ApiWatch::Path path{.server = &gate_,
                              .link = &client.link,
                              .stalled_until = &client.stalled_until.at(kind),
                              .max_lag = &faults.watch_lag};
    auto opened =
        std::make_shared<ApiWatch>(scheduler_, store_, std::move(query), path, random_.fork());
    opened->start(oldest_version_);
    std::erase_if(watches_.at(kind), [](const auto& weak) { return weak.expired(); });
    watches_.at(kind).push_back(opened);
    return opened;
}

std::shared_ptr<WebhookHandler> ApiServer::pick_webhook_handler() {
    std::vector<std::shared_ptr<WebhookHandler>> handlers;
    for (const auto& [name, client] : clients_) {
        if (auto handler = client.webhooks.lock()) {
            handlers.push_back(std::move(handler));
        }
    }
    return handlers.empty() ? nullptr : handlers[random_.below(handlers.size())];
}

void ApiServer::each_watch(const std::function<void(ApiWatch&)>& visit) {
    for (const auto& of_kind : watches_) {
        for (const auto& weak : of_kind) {
            if (const auto open = weak.lock()) {
                visit(*open);
            }
        }
    }
}

}  // namespace scout::simulation
