// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/kubevirt_components.h"

#include <algorithm>
#include <utility>

#include "migration/core/quantity.h"

namespace scout::cluster {
namespace {

/// The kubelet never evicts a pod with this priority.
constexpr std::int64_t system_critical_priority = 2'000'000'000;
/// Objects do not show usage. A pod is taken to exceed a request below these. The kubelet keeps
/// 50 MiB of a container's logs, and KubeVirt's own memory requests are 275 MiB or more.
constexpr std::uint64_t least_storage_request = std::uint64_t{50} << 20U;
constexpr std::uint64_t least_memory_request = std::uint64_t{100} << 20U;

bool requests_less(const kube::ComponentPod& pod, SharedText kube::ContainerRequests::* resource,
                   std::uint64_t least) {
    std::uint64_t sum = 0;
    for (const auto& container : pod.requests) {
        const auto amount = migration::Quantity::parse((container.*resource).view());
        sum += amount ? std::min(amount->rounded_up(), least) : 0;
    }
    return sum < least;
}

}  // namespace

HandlerState handler_state(const kube::ComponentPod& pod, std::string_view node) {
    if (pod.component != kube::Component::handler) {
        return HandlerState::unknown;
    }
    if (pod.stopped || pod.node != node) {
        return HandlerState::stopped;
    }
    return pod.running ? HandlerState::running : HandlerState::starting;
}

migration::StopCauses causes_that_remove(const kube::ComponentPod& pod,
                                         const kube::LauncherPod* launcher) {
    using migration::StopCause;
    migration::StopCauses causes;
    const bool outranked = pod.priority <= (launcher == nullptr ? 0 : launcher->priority);
    // The kubelet first evicts pods that use more than they request, and then goes by priority.
    if (pod.priority < system_critical_priority) {
        if (outranked ||
            requests_less(pod, &kube::ContainerRequests::storage, least_storage_request)) {
            causes.insert(StopCause::disk);
        }
        if (outranked ||
            requests_less(pod, &kube::ContainerRequests::memory, least_memory_request)) {
            causes.insert(StopCause::memory);
        }
    }
    if (!pod.tolerates_no_execute && (launcher == nullptr || !launcher->tolerates_no_execute)) {
        causes.insert(StopCause::taint);
    }
    // A shutdown goes by priority, whatever the kubelet's steps are.
    if (outranked) {
        causes.insert(StopCause::shutdown);
    }
    return causes;
}

KubeVirtComponents::KubeVirtComponents(const kube::KubeVirt* kubevirt, PodList list)
    : namespace_(kubevirt == nullptr ? std::string{} : kubevirt->meta.space.str()), list_(list) {}

void KubeVirtComponents::add(const kube::ComponentPod& pod) {
    if (!namespace_.empty() && pod.meta.space.view() != namespace_) {
        return;
    }
    if (pod.component == kube::Component::handler) {
        const auto keep_better = [&pod](const kube::ComponentPod*& kept) {
            if (kept == nullptr ||
                handler_state(pod, pod.node.view()) > handler_state(*kept, kept->node.view())) {
                kept = &pod;
            }
        };
        keep_better(handlers_[pod.node.view()]);
        keep_better(any_handler_);
    } else if (pod.component) {
        auto& replicas = replicas_[*pod.component];
        if (pod.running) {
            replicas.push_back(&pod);
        }
    }
}

const kube::ComponentPod* KubeVirtComponents::handler_like(std::string_view node) const {
    const auto found = handlers_.find(node);
    return found == handlers_.end() || found->second->stopped ? any_handler_ : found->second;
}

HandlerState KubeVirtComponents::handler_on(std::string_view node) const {
    const auto* const pod = handler_like(node);
    if (pod == nullptr) {
        return known() ? HandlerState::stopped : HandlerState::unknown;
    }
    return handler_state(*pod, node);
}

std::vector<kube::Component> KubeVirtComponents::down(std::string_view node) const {
    std::vector<kube::Component> found;
    if (!known()) {
        return found;
    }
    if (handler_on(node) != HandlerState::running) {
        found.push_back(kube::Component::handler);
    }
    for (const auto component : {kube::Component::api, kube::Component::controller}) {
        const auto replicas = replicas_.find(component);
        if (replicas == replicas_.end() ? list_ == PodList::complete : replicas->second.empty()) {
            found.push_back(component);
        }
    }
    return found;
}

KubeVirtComponents::Pods KubeVirtComponents::only_on(kube::Component component,
                                                     std::string_view node) const {
    const auto found = replicas_.find(component);
    const auto is_here = [node](const auto* pod) { return pod->node == node; };
    return known() && found != replicas_.end() && std::ranges::all_of(found->second, is_here)
               ? found->second
               : Pods{};
}

std::map<kube::Component, migration::StopCauses> KubeVirtComponents::removed_with(
    std::string_view node, const kube::LauncherPod* launcher) const {
    std::map<kube::Component, migration::StopCauses> found;
    const auto add_causes = [&found, launcher](kube::Component component, const auto& pod) {
        if (auto causes = causes_that_remove(pod, launcher); !causes.empty()) {
            found[component].merge(std::move(causes));
        }
    };
    if (const auto* const handler = handler_like(node)) {
        add_causes(kube::Component::handler, *handler);
    }
    for (const auto component : {kube::Component::api, kube::Component::controller}) {
        for (const auto* const pod : only_on(component, node)) {
            add_causes(component, *pod);
        }
    }
    return found;
}

}  // namespace scout::cluster
