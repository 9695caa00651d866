// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/kubelet_stop.h"

#include <chrono>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "kube/kubevirt/records.h"
#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/cause_words.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {
namespace {

/// An older Event is not about this stop.
constexpr std::chrono::seconds max_event_age{20};

/// The kubelet grants no grace period at a storage limit, or when it rejects a running pod.
bool is_immediate(const kube::SeenEvent& event) {
    if (event.reason != "Evicted") {
        return migration::is_refusal(event.reason.view());
    }
    const auto words = migration::kubelet_words(event.message.view());
    return (words && words->cause == migration::Cause::own_limit) ||
           event.message.view().starts_with("The node had condition");
}

}  // namespace

migration::KubeletStop kubelet_stop(const std::vector<kube::SeenEvent>& events,
                                    std::string_view pod_uid, WallTime now) {
    using migration::KubeletStop;
    bool evicted = false;
    bool preempted = false;
    bool killing = false;
    bool unhealthy = false;
    for (const auto& event : events) {
        if (event.at < now - max_event_age || (!event.uid.empty() && event.uid != pod_uid)) {
            continue;
        }
        if (is_immediate(event)) {
            return KubeletStop::immediate;
        }
        evicted = evicted || event.reason == "Evicted";
        preempted = preempted || event.reason == "Preempting" || event.reason == "Preempted";
        killing = killing || event.reason == "Killing";
        unhealthy = unhealthy || (event.reason == "Unhealthy" &&
                                  event.message.view().starts_with("Liveness probe failed"));
    }
    if (evicted) {
        return KubeletStop::evicted;
    }
    // The kubelet posts Evicted and Preempting before Killing, so by now they would be here.
    return killing && unhealthy && !preempted ? KubeletStop::failed_probe : KubeletStop::unknown;
}

}  // namespace scout::cluster
