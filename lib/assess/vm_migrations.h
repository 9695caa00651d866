// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "assess/assessment.h"
#include "assess/vm_facts.h"

namespace scout::assess {

/// Repeated failures of a running VM's migrations, and with `single_too` one within the last hour.
void assess_failed_migrations(const VmFacts& vm, bool single_too, Subject& out);

}  // namespace scout::assess
