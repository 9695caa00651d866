// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster {

/// With KubeVirt's gate ImageVolume, container disks and kernel images are Kubernetes' image
/// volumes. Says why a launcher that has one may not start. Empty if every kubelet has them on by
/// default.
[[nodiscard]] inline std::string image_volume_doubt(const SchedulingObjects& objects) {
    constexpr int on_by_default = 35;
    for (const auto& node : objects.rooms) {
        if (node.kubelet_minor < on_by_default) {
            return "with KubeVirt's feature gate ImageVolume, a new launcher of the VM needs image "
                   "volumes, which are off by default before Kubernetes 1.35; the kubelet of " +
                   node.meta.name +
                   (node.kubelet_minor == 0 ? " reports no version"
                                            : " is 1." + std::to_string(node.kubelet_minor));
        }
    }
    return {};
}

}  // namespace scout::cluster
