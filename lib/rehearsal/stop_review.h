// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cluster/guard/guard.h"
#include "migration/remedy/review.h"

/// Which VMs a drain may stop. A rehearsal and `scoutctl drain` share these rules.
namespace scout::rehearsal {

/// What it costs to stop the VM while the `others` are stopped too. For a VM that --stop names, a
/// disruption budget only warns.
[[nodiscard]] migration::remedy::Review review_stop(const cluster::Guard& guard,
                                                    const std::string& vm, bool is_named,
                                                    const std::vector<std::string>& others);

[[nodiscard]] inline bool allows_stop(migration::remedy::Cost cost) {
    return cost < migration::remedy::Cost::unknown;
}

[[nodiscard]] inline bool forbids_stop(const migration::remedy::Risk& risk) {
    return !allows_stop(risk.cost);
}

/// Whether any end of the guest destroys lasting data, also a reboot of its node.
[[nodiscard]] bool destroys_data(const std::vector<migration::remedy::Risk>& risks);

/// What is lost. For a stop that is not allowed: why, and the way out.
[[nodiscard]] std::string risks_text(const std::vector<migration::remedy::Risk>& risks);

}  // namespace scout::rehearsal
