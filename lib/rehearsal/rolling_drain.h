// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "rehearsal/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// The nodes of each step.
using Steps = std::vector<std::vector<std::size_t>>;

/// Finding the reasons takes longer than the simulation.
enum class Reasons : std::uint8_t { find, skip };

/// Drains the nodes, with the targets that the scheduler's default scoring picks.
[[nodiscard]] Rehearsal simulate(const Model& model, const Steps& steps, Reasons reasons);

/// Warnings that hold for any legal targets and any order of the evictions. A VM or pod gets none
/// only if a target is certain to be left for it in every step.
[[nodiscard]] std::vector<Warning> other_choices(const Model& model, const Steps& steps);

}  // namespace scout::rehearsal
