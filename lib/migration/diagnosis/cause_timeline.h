// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/cause_votes.h"

namespace scout::migration {

/// Adds what happened around the guest's end to the evidence. If the answer leaves open what ended
/// the guest, the neighbour that explains it becomes the cause, or else the launcher's own error.
/// Pure.
void weigh_timeline(const CauseFacts& facts, const Testimony& said, CauseAnswer& answer);

}  // namespace scout::migration
