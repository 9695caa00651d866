// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "base/clock.h"
#include "kube/kubevirt/records.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {

/// Why the kubelet is stopping a pod. While the pod runs, only its Events say so.
[[nodiscard]] migration::KubeletStop kubelet_stop(const std::vector<kube::SeenEvent>& events,
                                                  std::string_view pod_uid, WallTime now);

}  // namespace scout::cluster
