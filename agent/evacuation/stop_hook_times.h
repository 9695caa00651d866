// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/clock.h"

namespace scout::agent {

/// A hook waits this long after a plain "hold" (cluster/evacuation/stop_hook_script.cpp).
inline constexpr std::chrono::seconds default_hook_lease{4};

struct RunningStopHook {
    SteadyTime started;  ///< the pod's grace period counts from here
    SteadyTime found;    ///< by this agent
    SteadyTime lease_ends = SteadyTime::max();
    bool ends_alone = false;  ///< it shuts the guest down by itself
};

/// A line for a hook. Only a hook that ends alone knows `shut_down` and `arm`. With `none`,
/// nothing is written, and the hook keeps its lease.
struct StopHookReply {
    enum class Word : std::uint8_t { release, shut_down, hold, arm, none };
    Word word = Word::release;
    std::chrono::milliseconds lease{0};

    [[nodiscard]] bool holds() const { return word >= Word::hold; }
    bool operator==(const StopHookReply&) const = default;
};

/// The preStop hooks that run now, by pod UID.
using RunningStopHooks = std::map<std::string, RunningStopHook, std::less<>>;

}  // namespace scout::agent
