// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "drain/record.h"
#include "drain/settings.h"
#include "kube/objects/node.h"

/// What a node offers, and what runs on it. The objects must have their `scheduling`.
namespace scout::drain {

[[nodiscard]] bool is_ready(const kube::Node& node);
[[nodiscard]] Baseline baseline_of(const cluster::Objects& objects, const kube::Node& node);

/// "its kubelet" or "its virt-handler"; empty if both are ready.
[[nodiscard]] std::string missing_service(const cluster::Objects& objects, const kube::Node& node,
                                          const Baseline& baseline);
/// "the device NAME"; empty if it has all.
[[nodiscard]] std::string missing_device(const cluster::Objects& objects, const kube::Node& node,
                                         const Baseline& baseline);

/// The nodes that look ready and offer no devices, as for about 10 s after a kubelet's restart.
[[nodiscard]] std::vector<std::string> restarted_kubelets(const cluster::Objects& objects);

/// A Node with a new UID has rebooted too.
[[nodiscard]] bool has_rebooted(const kube::Node& node, const Attempt& attempt);

/// The VMs that run, start, stop or arrive on each node.
[[nodiscard]] std::map<std::string, Names, std::less<>> vms_by_node(
    const cluster::Objects& objects);

/// The pods that `kubectl drain --ignore-daemonsets` would evict, without those of VMs.
[[nodiscard]] std::vector<const cluster::ScheduledPod*> ordinary_pods(
    const cluster::Objects& objects, std::string_view node);

}  // namespace scout::drain
