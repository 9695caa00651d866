// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include "base/clock.h"

namespace scout::aggregator {

/// How much of the loop's time one kind of work may take in a second, so that whoever asks for it
/// again and again holds nobody else up. One piece of it may take longer: then there is none until
/// that is made up for, ten seconds at most. Loop thread; the clock must outlive it.
class LoopShare {
public:
    LoopShare(const Clock& clock, std::chrono::milliseconds in_a_second)
        : clock_(clock), in_a_second_(in_a_second), free_at_(clock.steady()) {}

    /// Some is left.
    [[nodiscard]] bool is_left() const {
        return clock_.steady() >= free_at_ - std::chrono::seconds{1};
    }

    /// Takes what passes until the end of its life.
    class Use {
    public:
        explicit Use(LoopShare& share) : share_(share), begun_(share.clock_.steady()) {}
        ~Use() { share_.take(share_.clock_.steady() - begun_); }
        Use(const Use&) = delete;
        Use& operator=(const Use&) = delete;
        Use(Use&&) = delete;
        Use& operator=(Use&&) = delete;

    private:
        LoopShare& share_;
        SteadyTime begun_;
    };

private:
    void take(SteadyTime::duration spent);

    const Clock& clock_;
    std::chrono::milliseconds in_a_second_;
    SteadyTime free_at_;  ///< when all that was taken is made up for
};

}  // namespace scout::aggregator
