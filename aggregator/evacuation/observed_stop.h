// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "aggregator/runtime/cluster_objects.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// One sentence on what evacuation mode act would have done when this launcher was stopped. Empty
/// unless the mode is observe.
///
/// An agent polls launchers every ten seconds and misses a guest that shuts down faster. The leader
/// sees the end of every launcher.
[[nodiscard]] std::string describe_observed_stop(const ClusterObjects& objects,
                                                 const kube::Vmi& vmi,
                                                 const kube::LauncherPod& launcher);

}  // namespace scout::aggregator
