// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cluster/objects.h"
#include "migration/comparison.h"

/// What of a cluster's present state bears on a migration beside its place: KubeVirt's limits,
/// pressure on nodes, and versions. Pure.
namespace scout::cluster {

/// KubeVirt takes a limit of 0 as it is (dossier §6.5). One sentence; empty: neither is 0.
[[nodiscard]] std::string why_none_begins(const Objects& objects);

/// A kubelet that is short of disk or of process numbers refuses a launcher, whatever that
/// tolerates and also before the node has its taint. Nothing is added where the answer tells of
/// that taint.
void refuse_under_pressure(const kube::Node& node, migration::Comparison& answer);

/// What to know before the VMI is sent to one of the nodes of `placement`, one sentence each: that
/// it would wait for other migrations, which of them are short of memory, and that its next
/// launcher may not be like the present one.
[[nodiscard]] std::vector<std::string> hindrance_notes(const Objects& objects, const kube::Vmi& vmi,
                                                       const migration::Placement& placement);

}  // namespace scout::cluster
