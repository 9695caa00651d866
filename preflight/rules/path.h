// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "preflight/messages.h"

namespace scout::preflight {

/// The way of the migration's stream, as two agents have measured it (case 22). `networks`:
/// migrations.network of source and target; an agent that is not on it has measured another way.
/// False: nothing is known of the right one.
bool judge_migration_path(const Observed& observed, const std::array<std::string, 2>& networks,
                          const Limits& limits, Findings& out);

/// Bits per second from source to target, of such a run or the nearest; 0: there is none.
[[nodiscard]] std::uint64_t bandwidth_of(const probe::Path& path, bool tls, bool many_streams);

}  // namespace scout::preflight
