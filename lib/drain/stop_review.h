// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/guard/guard.h"
#include "drain/plan.h"
#include "migration/remedy/review.h"

namespace scout::drain {

/// What it costs to stop the VM while the `others` are stopped too. For a VM that --stop names, a
/// disruption budget only warns.
[[nodiscard]] migration::remedy::Review review_stop(const cluster::Guard& guard,
                                                    const Request& request, const std::string& vm,
                                                    const std::vector<std::string>& others = {});

[[nodiscard]] inline bool allows_stop(migration::remedy::Cost cost) {
    return cost < migration::remedy::Cost::unknown;
}

/// Whether the VM can leave once KubeVirt's pods, or the other members of its budget, are ready.
[[nodiscard]] bool is_transient(const PlannedVm& vm, const Request& request);

/// Whether any end of the guest destroys lasting data, also a reboot of its node.
[[nodiscard]] bool destroys_data(const std::vector<migration::remedy::Risk>& risks);

/// Why an unmovable VM stays on its node.
[[nodiscard]] std::string why_left(const PlannedVm& vm);

/// What is lost. For a stop that is not allowed: why, and the way out.
[[nodiscard]] std::string risks_text(const std::vector<migration::remedy::Risk>& risks);

}  // namespace scout::drain
