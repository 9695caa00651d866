// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "migration/evacuation/evacuation_outlook.h"
#include "migration/evacuation/evacuation_types.h"

namespace scout::migration {

/// Shares a node's migration slots between its evacuations, so that none starves. The result is in
/// the order of `candidates`.
[[nodiscard]] std::vector<QueueTurn> queue_turns(const std::vector<MoveCandidate>& candidates,
                                                 unsigned slots);

}  // namespace scout::migration
