// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Gives each blocker and shutdown the lasting fix for its cause, with names and commands. A fix
/// that the simulation has found stays. `map` may be null.
void add_fixes(const Model& model, const migration::CpuMap* map,
               const migration::PrintedCommands& commands, std::vector<Blocker>& blockers,
               std::vector<Shutdown>* shutdowns = nullptr);

/// The same for `scoutctl drain`, which does not go by eviction strategies.
void add_own_drain_fixes(const Model& model, const migration::CpuMap* map,
                         const migration::PrintedCommands& commands,
                         std::vector<Blocker>& blockers);

}  // namespace scout::rehearsal
