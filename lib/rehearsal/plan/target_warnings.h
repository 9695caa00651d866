// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Warns of the VMs that migrate to a node with a problem or maintenance condition. A node's
/// maintenance is taken to end with its own step.
void warn_of_target_conditions(const Model& model, Rehearsal& result);

}  // namespace scout::rehearsal
