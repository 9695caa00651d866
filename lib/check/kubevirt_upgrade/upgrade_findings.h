// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "check/check.h"
#include "check/evaluation.h"
#include "check/kubevirt_upgrade/workload_update.h"
#include "check/report.h"

namespace scout::check {

/// The findings of `check --kubevirt`: those of the upgrade, and missing input. Pure.
[[nodiscard]] Report examine_upgrade(const Evaluation& input, const KubeVirtUpgrade& upgrade,
                                     const Options& options = {});

}  // namespace scout::check
