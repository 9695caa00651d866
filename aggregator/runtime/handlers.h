// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "cluster/evacuation/kubevirt_components.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

/// Whether virt-handler runs on a node. Unknown while the pods cannot be read. Loop thread.
[[nodiscard]] inline cluster::HandlerState handler_state(
    const kube::Informer<kube::ComponentPod>& components, const kube::KubeVirt* kubevirt,
    std::string_view node) {
    cluster::KubeVirtComponents index(kubevirt, cluster::PodList::complete);
    if (components.readable()) {
        components.each([&index](const auto& pod) { index.add(*pod); });
    }
    return index.handler_on(node);
}

}  // namespace scout::aggregator
