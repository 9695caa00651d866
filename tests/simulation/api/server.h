// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kube/http/transport.h"
#include "simulation/api/gate.h"
#include "simulation/api/request.h"
#include "simulation/api/store.h"
#include "simulation/api/watch.h"
#include "simulation/scheduler.h"

namespace scout::simulation {

struct ApiFaults {
    Duration latency{5};     ///< the maximum of each hop
    Duration watch_lag{20};  ///< the maximum of each event
    /// The share of a replica's requests whose connection breaks after they took effect.
    unsigned lost_reply_percent = 0;
    /// The share of a replica's requests that get 500 and have no effect.
    unsigned error_percent = 0;
};

using WebhookReply = std::function<void(unsigned status, std::string body)>;
using WebhookHandler = std::function<void(std::string path, std::string body, WebhookReply reply)>;

/// The simulated API server, with admission and faults. It must outlive its transports, and the
/// scheduler must not run after its destruction. It has no garbage collector, RBAC or schemas.
class ApiServer {
public:
    ApiServer(Scheduler& scheduler, std::uint64_t seed);

    [[nodiscard]] ApiStore& store() noexcept { return store_; }
    [[nodiscard]] const ApiStore& store() const noexcept { return store_; }

    /// A request of the model, without a timeout. `done` may be empty, and never runs inline.
    void call(ApiRequest request, ApiDone done);
    [[nodiscard]] bool reachable() const noexcept { return gate_.health() == ApiHealth::up; }

    /// A server that was down has forgotten all older versions.
    void set_health(ApiHealth health);
    /// While virt-api is not up, the writes that it admits fail, at once or after 10 s.
    void set_virt_api_health(ApiHealth health) { virt_api_gate_.set(health); }
    /// Silently holds the client's requests and watches. Its webhooks are still called.
    void set_partitioned(const std::string& client, bool partitioned);
    /// Breaks the client's connections, drops what a partition holds, and ends the partition.
    void reset_connections(const std::string& client);
    void stall_watches(const std::string& client, ApiKind kind, Duration time);
    /// Ends every watch with 410, so that its client must list again.
    void expire_watches();

    ApiFaults faults;
    /// KubeVirt's webhooks for VMIs, migrations and evictions, and its subresource.
    std::function<ApiReply(ApiReview&)> virt_api;
    /// Called when a replica's request reaches the server.
    std::function<void(const std::string& client, const kube::HttpRequest&)> on_request;
    /// Called with the result of every request except lists and watches.
    std::function<void(const ApiRequest&, const ApiReply&)> on_reply;

private:
    friend class ApiCall;
    friend class ApiTransport;

    /// What outlasts the restarts of one replica.
    struct Client {
        explicit Client(Scheduler& scheduler) : link(scheduler) {}

        ApiGate link;
        std::array<SteadyTime, api_kind_count> stalled_until{};
        std::weak_ptr<WebhookHandler> webhooks;
    };

    [[nodiscard]] Client& client_named(const std::string& name);
    [[nodiscard]] Duration latency() { return random_.between(Duration{0}, faults.latency); }
    [[nodiscard]] std::shared_ptr<ApiWatch> watch(const Client& client, ApiQuery query);
    /// A random endpoint of the aggregator's Service; null if there is none.
    [[nodiscard]] std::shared_ptr<WebhookHandler> pick_webhook_handler();
    void each_watch(const std::function<void(ApiWatch&)>& visit);

    Scheduler& scheduler_;
    Random random_;
    ApiStore store_;
    ApiGate gate_;
    ApiGate virt_api_gate_;
    std::map<std::string, Client> clients_;
    std::array<std::vector<std::weak_ptr<ApiWatch>>, api_kind_count> watches_;
    std::uint64_t oldest_version_ = 0;
};

}  // namespace scout::simulation
