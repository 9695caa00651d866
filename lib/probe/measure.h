// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <vector>

#include "base/async/budget.h"
#include "base/result.h"
#include "probe/facts.h"

namespace scout::probe {

/// Measures the path to the responder of that ticket: ports, round trips, clocks, MTU both ways,
/// and throughput as far as the ticket allows and the path is no black hole. What is wrong with the
/// path is in the answer. Blocking. Errors: invalid (the ticket), cancelled (the budget was over
/// before throughput: silence would pass for faults of the path).
[[nodiscard]] Result<Path> measure(const Ticket& ticket, const Budget& budget);

/// `times_us`: in their order, of those that came back. Pure.
[[nodiscard]] RoundTrips round_trips(std::vector<std::uint32_t> times_us, std::uint32_t sent);

}  // namespace scout::probe
