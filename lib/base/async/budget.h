// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "base/clock.h"

namespace scout {

/// How long blocking work may go on: until a moment, and while it is wanted. The clock outlives
/// it. Any thread, if `given_up` may be asked on any.
class Budget {
public:
    /// Who waits looks so often whether to go on.
    static constexpr std::chrono::milliseconds glance{20};

    Budget(const Clock& clock, std::chrono::milliseconds limit, std::function<bool()> given_up = {})
        : clock_(&clock), end_(clock.steady() + limit), given_up_(std::move(given_up)) {}

    /// For one step: it ends after the limit, and with this one at the latest.
    [[nodiscard]] Budget part(std::chrono::milliseconds limit) const {
        return {*clock_, std::min(limit, left()), given_up_};
    }
    /// Never below 0.
    [[nodiscard]] std::chrono::milliseconds left() const {
        return std::max(std::chrono::ceil<std::chrono::milliseconds>(end_ - clock_->steady()),
                        std::chrono::milliseconds{0});
    }
    [[nodiscard]] bool over() const {
        return clock_->steady() >= end_ || (given_up_ && given_up_());
    }
    [[nodiscard]] const Clock& clock() const noexcept { return *clock_; }

private:
    const Clock* clock_;
    SteadyTime end_;
    std::function<bool()> given_up_;
};

}  // namespace scout
