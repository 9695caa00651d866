// SPDX-License-Identifier: Apache-2.0
#include "migration/policy/copy_speed.h"

#include <algorithm>
#include <chrono>

namespace scout::migration {
namespace {

constexpr std::chrono::seconds slow_start{5};
/// An early burst, over untouched pages or into socket buffers, must not count for ever.
constexpr std::chrono::seconds speed_window{10};

}  // namespace

void CopySpeed::saw(std::optional<std::uint64_t> remaining,
                    std::optional<std::uint64_t> copied_a_second, SteadyTime now) {
    if (!remaining) {
        *this = {};
        return;
    }
    // Before its first page nothing is told to remain; and the launcher tells the same for seconds.
    if (!last_ && *remaining == 0) {
        return;
    }
    auto speed = copied_a_second.value_or(0);
    if (!last_) {
        since_ = now;
    } else if (*remaining == last_->remaining) {
        return;
    } else if (*remaining < last_->remaining && now > last_->at) {
        const std::chrono::duration<double> took = now - last_->at;
        const auto fell = static_cast<double>(last_->remaining - *remaining) / took.count();
        constexpr double most = 1e18;
        speed = std::max(speed, static_cast<std::uint64_t>(std::min(fell, most)));
    }
    recent_.push_back({.speed = speed, .at = now});
    std::erase_if(recent_, [now](const auto& sample) { return now - sample.at > speed_window; });
    last_ = {.remaining = *remaining, .at = now};
}

std::optional<std::uint64_t> CopySpeed::fastest() const noexcept {
    const bool watched = last_ && last_->at - since_ >= slow_start;
    std::uint64_t fastest = 0;
    for (const auto& sample : recent_) {
        fastest = std::max(fastest, sample.speed);
    }
    return watched && fastest > 0 ? std::optional{fastest} : std::nullopt;
}

void WriteRate::saw(std::optional<std::uint64_t> rate) {
    if (rate) {
        last_.at(count_++ % looks) = *rate;
    }
}

std::optional<std::uint64_t> WriteRate::least() const noexcept {
    return count_ < looks ? std::nullopt
                          : std::optional{*std::min_element(last_.begin(), last_.end())};
}

}  // namespace scout::migration
