// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>

#include "cluster/model/objects.h"
#include "cluster/scheduler/object_index.h"
#include "migration/core/verdict.h"

/// Checks the target pod of a VMI's next migration against its namespace's ResourceQuotas. Pure.
namespace scout::cluster {

/// Whether a quota of the VMI's namespace was read with its status.
[[nodiscard]] bool knows_quotas(const Objects& objects, const kube::Vmi& vmi);

/// Why the API server would refuse the VMI's next launcher. None if it fits, if a target pod exists
/// already, or if the quotas are not known. `launcher` is the present one and may be null.
[[nodiscard]] std::optional<migration::Reason> exceeded_quota(const ObjectIndex& index,
                                                              const kube::Vmi& vmi,
                                                              const kube::LauncherPod* launcher);

/// The same for the most that the next launcher may request, where that is not certain.
[[nodiscard]] bool may_exceed_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                                    const kube::LauncherPod* launcher);

/// For a launcher that exceeds no quota: whether it fits only because Harvester raises one.
[[nodiscard]] bool needs_raised_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                                      const kube::LauncherPod* launcher);

/// Why the API server would refuse `next` after the launcher `present` has ended.
[[nodiscard]] std::optional<migration::Reason> quota_against_restart(const ObjectIndex& index,
                                                                     const kube::Vmi& vmi,
                                                                     const ScheduledPod& present,
                                                                     const ScheduledPod& next);

/// New hard limits, by quota.
using QuotaLimits = std::map<const ResourceQuota*, migration::scheduling::Resources>;

/// Adds the limits under which the VMI's next launcher fits, unless `limits` has higher ones.
void raise_quota_limits(const ObjectIndex& index, const kube::Vmi& vmi,
                        const kube::LauncherPod* launcher, QuotaLimits& limits);

}  // namespace scout::cluster
