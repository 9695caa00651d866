// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/policy/migration_numbers.h"
#include "migration/diagnosis/printed_commands.h"
#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Gives each migration, each step and the whole rehearsal its range, and lists the VMs of the
/// drained nodes that would not converge.
void add_forecasts(const Model& model, const cluster::MoveLimits& limits,
                   const migration::PrintedCommands& commands, Rehearsal& result);

}  // namespace scout::rehearsal
