// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "cluster/model/objects.h"
#include "migration/core/verdict.h"

/// Checks the target pod of a VMI's next migration against its namespace's ResourceQuotas. Pure.
namespace scout::cluster {

/// Whether a quota of the VMI's namespace was read with its status.
[[nodiscard]] bool knows_quotas(const Objects& objects, const kube::Vmi& vmi);

/// Why the API server would refuse a second pod like `launcher`. None if it fits, if a target pod
/// exists already, or if the quotas or the launcher are not known.
[[nodiscard]] std::optional<migration::Reason> exceeded_quota(const Objects& objects,
                                                              const kube::Vmi& vmi,
                                                              const kube::LauncherPod* launcher);

}  // namespace scout::cluster
