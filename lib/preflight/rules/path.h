// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "preflight/model/json.h"
#include "preflight/model/messages.h"

namespace scout::preflight {

/// The way of the migration's stream, as two agents have measured it (case 22). `networks`:
/// migrations.network of source and target; an agent that is not on it has measured another way.
/// False: nothing is known of the right one.
bool judge_migration_path(const Observed& observed, const std::array<std::string, 2>& networks,
                          const Limits& limits, Findings& out);

/// Bits per second from source to target, of such a run or the nearest; 0: there is none.
[[nodiscard]] std::uint64_t bandwidth_of(const probe::Path& path, bool tls, bool many_streams);

/// A guest keeps the MTU that its network of that name gave it. In bytes; 0: none is stated.
/// `certain`: these are the numbers that count.
void judge_guest_mtu(const std::string& network, std::int64_t here, std::int64_t there,
                     bool certain, Say say);

/// The same for the pod networks, as the agents have them. `spec`: of a VMI.
void judge_pod_network(Json spec, const Observed& observed, Findings& out);

}  // namespace scout::preflight
