// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drain/operations.h"
#include "tests/drain/world.h"

/// What no upgrade may do. These read the world's truth, and none of the product's gates.
namespace scout::drain::simulation {

/// For an operation that is about to take effect.
void check_operation(World& world, const Operation& operation);
/// For a run that exits with 0.
void check_success(World& world);

}  // namespace scout::drain::simulation
