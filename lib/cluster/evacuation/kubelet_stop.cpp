// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/kubelet_stop.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "kube/kubevirt/records.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {
namespace {

/// An older Event is not about this stop.
constexpr std::chrono::seconds max_event_age{20};
/// An older kill is of another container. The clocks of nodes differ by some seconds.
constexpr std::chrono::seconds max_kill_age{60};

/// The reasons with which kubelets 1.20 to 1.36 reject a pod, besides OutOf*.
constexpr auto kubelet_rejections =
    std::to_array<std::string_view>({"NodeAffinity",
                                     "NodePorts",
                                     "NodeName",
                                     "TaintToleration",
                                     "UnexpectedAdmissionError",
                                     "UnexpectedPredicateFailureType",
                                     "UnknownReason",
                                     "AdmissionFailed",
                                     "TopologyAffinityError",
                                     "SMTAlignmentError",
                                     "InvalidNodeInfo",
                                     "AppArmor",
                                     "SysctlForbidden",
                                     "PodOSSelectorNodeLabelDoesNotMatch",
                                     "PodOSNotSupported",
                                     "InitContainerRestartPolicyForbidden",
                                     "SupplementalGroupsPolicyNotSupported",
                                     "PodLevelResourcesNotSupported",
                                     "PodFeatureUnsupported",
                                     "VolumeAttachmentLimitExceeded"});

bool event_says(const kube::SeenEvent& event, std::string_view phrase) {
    return event.message.view().find(phrase) != std::string_view::npos;
}

bool exceeds_storage_limit(const kube::SeenEvent& event) {
    return event_says(event, "Usage of EmptyDir volume ") ||
           event_says(event, "exceeded its local ephemeral storage limit") ||
           event_says(event, "ephemeral local storage usage exceeds the total limit") ||
           event_says(event, "local ephemeral storage usage exceeds the total limit");
}

/// The kubelet grants no grace period at a storage limit, or when it rejects a running pod.
bool is_immediate(const kube::SeenEvent& event) {
    const auto reason = event.reason.view();
    if (reason != "Evicted") {
        return reason.starts_with("OutOf") || std::ranges::count(kubelet_rejections, reason) != 0;
    }
    return exceeds_storage_limit(event) ||
           event.message.view().starts_with("The node had condition");
}

bool names_other_end(const kube::SeenEvent& event) {
    const auto reason = event.reason.view();
    if (reason == "Evicted") {
        return !event.starved.empty() || exceeds_storage_limit(event) ||
               event_says(event, "The node was low on resource: ") ||
               event_says(event, "The node had condition: ");
    }
    if (reason == "TaintManagerEviction" || reason == "DeviceTaintManagerEviction") {
        return !event.message.view().starts_with("Cancel");
    }
    return reason == "Preempted" || reason == "Preempting" || reason == "NodeShutdown";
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

bool is_killed_for_liveness(const std::vector<kube::SeenEvent>& events, WallTime now) {
    for (const auto& event : events) {
        if (event.kind != "Pod" || event.at <= now - max_kill_age) {
            continue;
        }
        if (names_other_end(event)) {
            return false;
        }
        if (event.reason == "Killing" && event_says(event, "liveness probe")) {
            return true;
        }
    }
    return false;
}

}  // namespace scout::cluster
