// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "base/clock.h"
#include "kube/kubevirt/records.h"
#include "migration/evacuation/eviction.h"

/// Evacuation keeps its own phrases, so that a new diagnosis cannot change which VMs are saved.
namespace scout::cluster {

/// Why the kubelet is stopping a pod. While the pod runs, only its Events say so.
[[nodiscard]] migration::KubeletStop kubelet_stop(const std::vector<kube::SeenEvent>& events,
                                                  std::string_view pod_uid, WallTime now);

/// Whether the first of a pod's recent Events that names a cause of its end is a kill for its
/// liveness probe. A failed probe alone proves nothing: probes time out on a node under pressure.
/// For a pod with one container that is not restarted, as most launchers are, the kubelet names no
/// cause (computePodActions() in pkg/kubelet/kuberuntime/kuberuntime_manager.go).
[[nodiscard]] bool is_killed_for_liveness(const std::vector<kube::SeenEvent>& events, WallTime now);

}  // namespace scout::cluster
