// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include "agent/state/messages.h"
#include "base/clock.h"
#include "base/result.h"

namespace scout::agent {

/// What a stopping agent leaves for its replacement. With it, the replacement holds stops before
/// it has reached a leader, which may be restarting too.
struct Handover {
    EvacuationRules rules;    ///< in mode act
    SteadyTime leader_heard;  ///< the steady clock is the same for all processes of one boot
};

/// Blocking. Does not wait for the disk, because no agent answers hooks meanwhile.
[[nodiscard]] Status write_handover(const std::filesystem::path& file, const Handover& handover);

/// Reads and removes the file. Blocking. Errors: not_found (none, or older than the rules'
/// patience), invalid, and those of reading a file.
[[nodiscard]] Result<Handover> take_handover(const std::filesystem::path& file, SteadyTime now);

}  // namespace scout::agent
