// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/model/objects.h"
#include "migration/placement/comparison.h"
#include "migration/placement/target_pod.h"

namespace scout::cluster {

/// Whether the VMI still waits for its first node.
[[nodiscard]] bool waits_for_node(const kube::Vmi& vmi);

class SchedulingView;
struct RenderedTarget;
struct VmiWishes;

/// The first launcher that a running VMI would get if it were started again. `spec` replaces its
/// entry in the view.
[[nodiscard]] RenderedTarget render_restart(const SchedulingView& view, const kube::Vmi& vmi,
                                            const VmiWishes* spec = nullptr);

/// For every node, whether it takes the first launcher of a VMI that waits for one. The launcher
/// pod is judged if it exists; otherwise it is rendered from the VMI. `vm` is moving_vm() of the
/// VMI. The objects must have their `scheduling`. Pure.
[[nodiscard]] migration::Placement place_pending_vmi(const Objects& objects, const kube::Vmi& vmi,
                                                     migration::MovingVm vm);

}  // namespace scout::cluster
