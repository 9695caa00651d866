// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"

/// What informers keep, as who looks back reads it: what they leave out is absent. Pure.
namespace scout::cluster {

[[nodiscard]] kube::PodRecord record_of(const kube::LauncherPod& pod);
/// Without the times of its phases.
[[nodiscard]] kube::VmiRecord record_of(const kube::Vmi& vmi);
/// As far as the VMI tells of its migration, which must be this one; else how it went is absent.
[[nodiscard]] kube::MoveRecord record_of(const kube::Migration& move, const kube::Vmi& vmi);
/// Without heartbeats.
[[nodiscard]] kube::NodeRecord record_of(const kube::Node& node);

/// Nodes have no namespace. Kubernetes records their Events in this one.
inline constexpr auto node_events_namespace = "default";

}  // namespace scout::cluster
