// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/model/objects.h"
#include "migration/placement/comparison.h"

/// What of a cluster's present state bears on a migration beside its place: KubeVirt's limits,
/// pressure on nodes, and versions. Pure.
namespace scout::cluster {

/// KubeVirt takes a limit of 0 as it is (dossier §6.5). One sentence; empty: neither is 0.
[[nodiscard]] std::string why_none_begins(const Objects& objects);

/// Migrations that take one of KubeVirt's places now.
struct RunningMoves {
    std::size_t outbound = 0;    ///< out of that node
    std::size_t in_cluster = 0;  ///< these among them
};
[[nodiscard]] RunningMoves running_moves(const Objects& objects, std::string_view node);

/// A kubelet that is short of disk or of process numbers refuses a launcher, whatever that
/// tolerates and also before the node has its taint. Nothing is added where the answer tells of
/// that taint.
/// `priority`: of the launcher; a critical one is admitted.
void refuse_under_pressure(const kube::Node& node, std::int64_t priority,
                           migration::Comparison& answer);

/// kube-scheduler may choose the node, and the migration fails there: in libvirt, or at its
/// kubelet.
[[nodiscard]] bool fails_there(const migration::Comparison& answer);

/// What to know before the VMI is sent to one of the nodes of `placement`, one sentence each: that
/// it would wait for other migrations, which of them are short of memory, and that its next
/// launcher may not be like the present one.
void add_hindrance_notes(const Objects& objects, const kube::Vmi& vmi,
                         migration::Placement& placement);

}  // namespace scout::cluster
