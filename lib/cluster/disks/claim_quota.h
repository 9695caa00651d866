// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/disks/disk_plan.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster::disks {

/// Adds what the plan's new claims count in a ResourceQuota. Without bindings, it is the least that
/// they count on any node.
void add_quota_use(const DiskPlan& plan, const std::vector<ClaimBinding>& bindings,
                   migration::scheduling::Resources& use);

/// `earlier` is what other plans will use in the namespace.
void check_claim_quota(const SchedulingObjects& objects, const DiskPlan& plan,
                       const std::vector<ClaimBinding>& bindings,
                       const migration::scheduling::Resources& earlier, DiskIssues& out);

}  // namespace scout::cluster::disks
