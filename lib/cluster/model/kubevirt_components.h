// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "kube/kubevirt/component_pod.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/launcher_pod.h"
#include "migration/evacuation/stop_cause.h"

/// Whether KubeVirt's own pods would still run when a VM needs them for its evacuation. Pure.
namespace scout::cluster {

/// Ordered from worst to best.
enum class HandlerState : std::uint8_t {
    unknown,   ///< KubeVirt's pods are not visible
    stopped,   ///< the node has no pod, or only ended and terminating ones
    starting,  ///< its pod is pending or not ready
    running,
};

/// What one virt-handler pod shows about a node.
[[nodiscard]] HandlerState handler_state(const kube::ComponentPod& pod, std::string_view node);

/// The causes that stop a pod of KubeVirt before a launcher pod on its node, or together with it.
/// A null launcher stands for one with KubeVirt's defaults.
[[nodiscard]] migration::StopCauses causes_that_remove(const kube::ComponentPod& pod,
                                                       const kube::LauncherPod* launcher);

/// Whether the input has every pod of the cluster. Only then is a component without a pod down.
enum class PodList : std::uint8_t { partial, complete };

/// An index of KubeVirt's pods. Refers to them.
class KubeVirtComponents {
public:
    using Pods = std::vector<const kube::ComponentPod*>;

    KubeVirtComponents() = default;
    /// Ignores pods outside the namespace of `kubevirt`, which may be null.
    KubeVirtComponents(const kube::KubeVirt* kubevirt, PodList list);

    void add(const kube::ComponentPod& pod);

    /// Whether a virt-handler pod is visible, or any component's pod in a complete list. If not,
    /// the other members find nothing.
    [[nodiscard]] bool known() const noexcept {
        return any_handler_ != nullptr || (list_ == PodList::complete && !replicas_.empty());
    }
    [[nodiscard]] HandlerState handler_on(std::string_view node) const;
    /// The node's virt-handler pod. If it has none, another node's shows what it would get.
    /// Null if no node has one.
    [[nodiscard]] const kube::ComponentPod* handler_like(std::string_view node) const;
    /// The components that migrations from this node need, and that do not run now.
    [[nodiscard]] std::vector<kube::Component> down(std::string_view node) const;
    /// The running replicas of virt-api or virt-controller, if all of them are on this node.
    [[nodiscard]] Pods only_on(kube::Component component, std::string_view node) const;
    /// By component: the causes that remove it together with a launcher pod on this node.
    [[nodiscard]] std::map<kube::Component, migration::StopCauses> removed_with(
        std::string_view node, const kube::LauncherPod* launcher) const;

private:
    std::string namespace_;  ///< empty: unknown
    PodList list_ = PodList::partial;
    const kube::ComponentPod* any_handler_ = nullptr;
    std::unordered_map<std::string_view, const kube::ComponentPod*> handlers_;  ///< by node
    std::map<kube::Component, Pods> replicas_;  ///< running ones; a key for each visible component
};

}  // namespace scout::cluster
