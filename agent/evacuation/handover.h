// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "agent/state/messages.h"
#include "base/clock.h"
#include "base/result.h"

namespace scout::agent {

/// What an agent leaves for its replacement. With it, the replacement holds stops before
/// it has reached a leader, which may be restarting too.
struct Handover {
    EvacuationRules rules;    ///< in mode act
    SteadyTime leader_heard;  ///< the steady clock is the same for all processes of one boot
    /// Grace periods by pod UID, stopping pods first. The file keeps about 90 of them.
    std::vector<std::pair<std::string, ToldPod>> pods = {};
};

[[nodiscard]] std::string format_handover(const Handover& handover);
/// Errors: not_found (older than the rules' patience), invalid.
[[nodiscard]] Result<Handover> parse_handover(const std::string& text, SteadyTime now);

/// Blocking. Does not wait for the disk, because no agent answers hooks meanwhile.
[[nodiscard]] Status write_handover(const std::filesystem::path& file, const Handover& handover);

/// Reads and removes the file. Blocking. Errors: those of parse_handover() and read_file().
[[nodiscard]] Result<Handover> take_handover(const std::filesystem::path& file, SteadyTime now);

}  // namespace scout::agent
