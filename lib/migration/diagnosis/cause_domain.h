// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/cause_votes.h"

namespace scout::migration {

/// Replaces an inferred cause with the end that libvirt reported, unless something else led to that
/// end. Events can be lost, so nothing follows from their absence. Pure.
void weigh_domain_events(const CauseFacts& facts, const Testimony& said, CauseAnswer& answer);

}  // namespace scout::migration
