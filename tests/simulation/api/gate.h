// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "simulation/scheduler.h"

namespace scout::simulation {

enum class ApiHealth : std::uint8_t { up, down, paused };

/// A server or a network path that messages must pass. While it is paused, they wait.
class ApiGate {
public:
    using Message = std::function<void(bool delivered)>;

    explicit ApiGate(Scheduler& scheduler) : scheduler_(scheduler) {}

    /// The message is not delivered if the gate is down at any time before it has passed.
    void pass(Duration delay, Message message) {
        arrive(delay, {.message = std::move(message), .epoch = epoch_});
    }

    void set(ApiHealth health) {
        epoch_ += (health == ApiHealth::down) != (health_ == ApiHealth::down) ? 1 : 0;
        health_ = health;
        for (auto& held : std::exchange(held_, {})) {
            arrive(Duration{0}, std::move(held));
        }
    }

    [[nodiscard]] ApiHealth health() const noexcept { return health_; }
    /// Changes when an outage begins or ends. A connection does not survive that.
    [[nodiscard]] std::uint64_t epoch() const noexcept { return epoch_; }

private:
    struct Sent {
        Message message;
        std::uint64_t epoch = 0;
    };

    void arrive(Duration delay, Sent sent) {
        scheduler_.after(delay, [this, arrived = std::move(sent)]() mutable {
            if (health_ == ApiHealth::paused) {
                held_.push_back(std::move(arrived));
            } else {
                arrived.message(health_ == ApiHealth::up && arrived.epoch == epoch_);
            }
        });
    }

    Scheduler& scheduler_;
    ApiHealth health_ = ApiHealth::up;
    std::uint64_t epoch_ = 0;
    std::vector<Sent> held_;
};

}  // namespace scout::simulation
