// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "simulation/scenario/scenario.h"

namespace scout::simulation {

[[nodiscard]] Scenario random_scenario(std::uint64_t seed, Install install = Install::current);

}  // namespace scout::simulation
