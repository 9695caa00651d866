// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "base/clock.h"

namespace scout::agent {

/// A hook waits this long after a plain "hold" (cluster/evacuation/stop_hook_patch.cpp).
inline constexpr std::chrono::seconds default_hook_lease{4};

struct RunningStopHook {
    SteadyTime started;  ///< the pod's grace period counts from here
    SteadyTime found;    ///< by this agent
    SteadyTime lease_ends = SteadyTime::max();
};

/// The preStop hooks that run now, by pod UID.
using RunningStopHooks = std::map<std::string, RunningStopHook, std::less<>>;

}  // namespace scout::agent
