// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rehearsal/model/model.h"
#include "rehearsal/procedure.h"
#include "rehearsal/rehearsal.h"

/// What the platform itself waits for or refuses. None of it holds a drain that the user runs.
namespace scout::rehearsal {

/// Adds blockers, with their fixes, and warnings to the result of an upgrade.
void add_platform_holds(const Model& model, const UpgradeSteps& steps, const Options& options,
                        Rehearsal& result);

/// Notes the nodes of a user's drain that Harvester's maintenance mode would refuse.
void note_maintenance_refusals(const Model& model, const Steps& steps, Rehearsal& result);

}  // namespace scout::rehearsal
