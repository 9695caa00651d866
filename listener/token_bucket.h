// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace scout::listener {

/// A rate limit that starts with `Burst` tokens, and regains `PerSecond`.
template <std::int64_t Burst, std::int64_t PerSecond>
class TokenBucket {
public:
    [[nodiscard]] bool take(SteadyTime now, std::int64_t tokens = 1) {
        constexpr auto each = std::chrono::nanoseconds{std::chrono::seconds{1}} / PerSecond;
        const auto full_at = std::max(full_at_, now) + tokens * each;
        if (full_at > now + Burst * each) {
            return false;
        }
        full_at_ = full_at;
        return true;
    }

private:
    SteadyTime full_at_;
};

}  // namespace scout::listener
