// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "migration/scheduler/packing.h"
#include "preflight/model/offer.h"

namespace scout::preflight {

/// That the VM can leave: its state, its node, and the form of its migration (dossier §16).
void judge_departure(const Departure& vm, const Snapshot& source, Findings& out);

/// That its migration, if it has one, will dial the connection URL that was checked.
void judge_url(const Departure& vm, std::string_view checked, Findings& out);

/// How its migration would go over that path, by the policy that will apply, with its disks copied
/// along. Where no bandwidth was measured the least of the limits is assumed.
migration::TimedMove judge_stream(const Departure& vm, const Snapshot& source,
                                  const probe::Path& path, const Limits& limits, Findings& out);

}  // namespace scout::preflight
