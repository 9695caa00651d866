// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/policy/migration_numbers.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Finding the reasons takes longer than the simulation.
enum class Reasons : std::uint8_t { find, skip };

/// Drains the nodes, with the targets that the scheduler's default scoring picks.
[[nodiscard]] Rehearsal simulate(const Model& model, const Steps& steps, Reasons reasons);

struct NodeDrain {
    Rehearsal rehearsal;
    std::map<std::string, std::vector<std::string>> doubts;  ///< its unknowns, by VM or pod
};
/// simulate() for one node. The state keeps the result.
[[nodiscard]] NodeDrain simulate_node(State& state, std::size_t node);

/// Adds to a simulation's result the warnings of other_choices(), and the missing input.
void complete(const Model& model, const Steps& steps, std::vector<std::string> missing,
              Rehearsal& result);

/// Gives the migrations their start times within the limits, and the step its duration.
void set_times(const cluster::MoveLimits& limits, Step& step);

/// Warnings that hold for any legal targets and any order of the evictions. A VM or pod gets none
/// only if a target is certain to be left for it in every step.
[[nodiscard]] std::vector<Warning> other_choices(const Model& model, const Steps& steps);
[[nodiscard]] std::string other_choice_text(const std::vector<std::string>& names);

}  // namespace scout::rehearsal
