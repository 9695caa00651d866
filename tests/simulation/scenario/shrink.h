// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "simulation/scenario/scenario.h"

namespace scout::simulation {

/// Removes VMs and steps, restores defaults and rounds times, as long as the scenario still fails.
/// A VM may no longer fit afterwards, so check a result that has `must_survive`.
[[nodiscard]] Scenario shrink(Scenario scenario, const std::function<bool(const Scenario&)>& fails);

/// The C++ initialiser of the members that seeds vary, without defaults.
[[nodiscard]] std::string to_literal(const Scenario& scenario);

}  // namespace scout::simulation
