// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "migration/placement/comparison.h"
#include "preflight/model/result.h"

namespace scout::preflight {

/// Says why no node certainly takes a VM, each reason in its category. They sieve the nodes one
/// after the other; one that would leave none fails and takes none away, so that the next is heard
/// too. `names`: as of TargetTerms.
void tell_why_no_node(const std::vector<migration::NodeAnswer>& nodes, bool names, Findings& out);

}  // namespace scout::preflight
