// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/cause_votes.h"

/// Evidence from what KubeVirt reports about a guest, in phases, conditions and Events. Pure.
namespace scout::migration {

/// Adds how the guest ended, and whether it panicked.
void add_guest_end(const CauseFacts& facts, Testimony& out);

/// Adds failed starts, failed migrations, pauses and a silent virt-handler. Call it last: these
/// often follow from another cause, so they decide only where there is none.
void add_guest_reports(const CauseFacts& facts, Testimony& out);

}  // namespace scout::migration
