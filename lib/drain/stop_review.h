// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/guard/guard.h"
#include "drain/plan.h"
#include "migration/remedy/review.h"
#include "rehearsal/stop_review.h"

namespace scout::drain {

using rehearsal::allows_stop;
using rehearsal::destroys_data;
using rehearsal::risks_text;

/// rehearsal::review_stop() for a VM of the request.
[[nodiscard]] migration::remedy::Review review_stop(const cluster::Guard& guard,
                                                    const Request& request, const std::string& vm,
                                                    const std::vector<std::string>& others = {});

/// Whether the VM can leave once KubeVirt's pods, or the other members of its budget, are ready.
[[nodiscard]] bool is_transient(const PlannedVm& vm, const Request& request);

/// Why an unmovable VM stays on its node.
[[nodiscard]] std::string why_left(const PlannedVm& vm);

}  // namespace scout::drain
