// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>

#include "migration/evacuation/evacuation_inputs.h"

namespace scout::migration::evacuation {

/// Asks KubeVirt for a migration: by a status patch, else by an eviction, else by creating one.
class Request {
public:
    /// The first method that may still work.
    [[nodiscard]] Command next(const Inputs& in, bool avoid_mark) const;
    void on_result(EvacuationStep step, bool done);
    void on_error(EvacuationStep step, StepOutcome outcome, SteadyTime now);
    void reset() { state_ = State::none; }
    /// Whether a mark that is seen now may come from a lost reply. After 20 s each such reply
    /// explains only one more, so that we do not fight other clients for ever.
    [[nodiscard]] bool take_lost_mark(SteadyTime now);

    [[nodiscard]] bool is_marked() const { return state_ == State::marked; }
    [[nodiscard]] bool is_created() const { return state_ == State::created; }
    [[nodiscard]] bool is_accepted() const { return is_marked() || is_created(); }
    /// A reply was lost, so a request may take effect at any time.
    [[nodiscard]] bool is_in_doubt() const { return doubt_.has_value(); }
    [[nodiscard]] bool was_sent() const { return is_accepted() || is_in_doubt(); }

private:
    enum class State : std::uint8_t { none, dry_run_passed, marked, created };
    struct Doubt {
        unsigned marks = 0;
        SteadyTime lands_by;
    };

    State state_ = State::none;
    std::optional<Doubt> doubt_;
    std::set<EvacuationStep> refused_;
};

[[nodiscard]] constexpr bool starts_migration(EvacuationStep step) {
    using enum EvacuationStep;
    return step == stamp || step == evict || step == create_move;
}

/// Asks for a faster MigrationPolicy if the VM's own would miss the deadline.
class Escalation {
public:
    void step(const Inputs& in, SteadyTime now);
    [[nodiscard]] Command next(const Inputs& in) const;
    void on_result(bool done) { state_ = done ? State::applied : State::ruled_out; }
    void on_migration_failed() { state_ = state_ == State::applied ? State::ruled_out : state_; }
    /// The forecast under the policy that the migration will get. None if it does not converge.
    [[nodiscard]] std::optional<std::chrono::milliseconds> duration(const Inputs& in,
                                                                    SteadyTime now) const;

private:
    enum class State : std::uint8_t { unneeded, due, applied, ruled_out };

    [[nodiscard]] bool helps(const Inputs& in, SteadyTime now) const;

    State state_ = State::unneeded;
};

}  // namespace scout::migration::evacuation
