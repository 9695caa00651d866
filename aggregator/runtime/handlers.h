// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string_view>

#include "cluster/evacuation/kubevirt_components.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

/// Whether virt-handler runs on a node. Unknown while the pods cannot be read. Loop thread.
[[nodiscard]] inline cluster::HandlerState handler_state(
    const kube::Informer<kube::ComponentPod>& components, std::string_view node) {
    auto best = cluster::HandlerState::unknown;
    if (components.readable()) {
        components.each([&best, node](const auto& pod) {
            best = std::max(best, cluster::handler_state(*pod, node));
        });
    }
    return best;
}

}  // namespace scout::aggregator
