// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include "aggregator/auth/serving_authority.h"
#include "aggregator/preflight/crossings.h"
#include "aggregator/preflight/peer_trust.h"
#include "aggregator/preflight/preflight_checker.h"
#include "aggregator/preflight/preflight_objects.h"
#include "aggregator/query/questions.h"
#include "aggregator/runtime/cluster_objects.h"
#include "base/async/places.h"
#include "daemon/server/mutual_port.h"

namespace scout::aggregator {

/// All that the aggregator does for moves between clusters. Checks run on threads of their own, two
/// at once, so that agents wait for none. Loop thread; its sources outlive it.
class PreflightSide final {
public:
    struct Sources {
        ClusterObjects& objects;
        kube::Transport& transport;
        const kube::LeaderElector& elector;
        kube::EventRecorder& events;
        prometheus::Registry& metrics;
        BlockingPool& pool;
        const Clock& clock;
    };
    PreflightSide(const asio::any_io_executor& loop, Sources sources,
                  std::shared_ptr<PreflightChecker> checker, wire::Endpoint listen);

    void use(const StoredAuthority& authority);
    void spawn(TaskScope& scope);
    /// After the scope is closed; waits a moment for checks to give up.
    void stop();

    /// The handlers of the `preflight` and `probe` queries.
    [[nodiscard]] Task<Result<std::string>> answer_check(Question question);
    [[nodiscard]] Task<Result<std::string>> answer_probe(Question question);

private:
    template <class T>
    [[nodiscard]] Task<Result<T>> in_turn(
        std::function<Result<T>(const PreflightChecker&, const Budget&)> work);
    [[nodiscard]] Task<Result<WrittenReport>> check(bool for_status, preflight::Wish wish);
    [[nodiscard]] Task<> follow_settings();
    [[nodiscard]] Task<> sending(kube::MoveRecord move, bool stuck);

    Sources sources_;
    std::shared_ptr<PreflightChecker> checker_;
    std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
    std::shared_ptr<Places> places_;
    BlockingPool threads_;
    prometheus::Family<prometheus::Counter>& checks_;
    prometheus::Gauge& may_run_twice_;
    prometheus::Gauge& stuck_;
    PeerTrust peer_trust_;
    kube::Client client_;
    ServingCertificate certificate_;
    preflight::Settings settings_;
    Alarm settings_changed_;
    daemon::MutualPort port_;
    kube::Informer<kube::BareObject> preflights_;
    PreflightObjects objects_;
    Crossings crossings_;
};

}  // namespace scout::aggregator
