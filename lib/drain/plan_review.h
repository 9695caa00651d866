// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "cluster/source/dump.h"
#include "drain/plan.h"
#include "drain/progress.h"
#include "drain/task.h"
#include "migration/cpu/cpu_map.h"

namespace scout::drain {

/// All that a plan and a run read.
[[nodiscard]] cluster::Parts drain_parts(bool plans_disks = false);

/// The plan that the user sees: the VMs' steps, the gates, and what else the run would meet. `map`
/// may be null. Errors: as plan_drain().
[[nodiscard]] Result<Plan> plan_task(const cluster::Dump& dump, const Task& task,
                                     const Progress& progress, const migration::CpuMap* map);

/// Why each VM that is stuck on its way up or down does not get there.
[[nodiscard]] std::map<std::string, std::string> stuck_vms(const cluster::Dump& dump,
                                                           const Names& vms);

}  // namespace scout::drain
