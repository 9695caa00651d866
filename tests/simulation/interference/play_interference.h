// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "simulation/scenario/play.h"

namespace scout::simulation {

/// Stops the VMs of one node while users, administrators and errors interfere at random. Guests
/// may be lost here, so it checks only the agent's commands and withdrawals.
[[nodiscard]] Outcome play_interference(std::uint64_t seed, Install install,
                                        bool with_trace = false);

}  // namespace scout::simulation
