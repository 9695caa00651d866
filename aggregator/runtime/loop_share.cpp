// SPDX-License-Identifier: Apache-2.0
#include "aggregator/runtime/loop_share.h"

#include <algorithm>

namespace scout::aggregator {
namespace {

/// Work that goes on though nothing is left, or a process that was stopped, costs nobody more.
constexpr std::chrono::seconds longest_debt{11};

}  // namespace

void LoopShare::take(SteadyTime::duration spent) {
    const auto made_up_for = spent * 1000 / in_a_second_.count();
    const auto now = clock_.steady();
    free_at_ = std::min(std::max(free_at_, now) + made_up_for, now + longest_debt);
}

}  // namespace scout::aggregator
