// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "aggregator/registry/registry.h"
#include "base/clock.h"
#include "cluster/migrate/running_move.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// How far the migration of a VMI is that runs. Only what the agent of the VMI's own node told
/// counts, and no longer than a few of its readings take. No node is named. `registry`: null while
/// agents report to another replica. Pure.
[[nodiscard]] cluster::RunningMove move_of(const kube::Vmi& vmi, const Registry* registry,
                                           SteadyTime now);

}  // namespace scout::aggregator
