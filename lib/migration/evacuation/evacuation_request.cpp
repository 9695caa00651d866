// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/evacuation_request.h"

#include <string>

namespace scout::migration::evacuation {

Command Request::next(const Inputs& in, bool avoid_mark) const {
    using enum EvacuationStep;
    // With a mark that cannot be cancelled, KubeVirt would replace every migration that we delete.
    if (in.is_migratable() && (avoid_mark || !in.settings.cancellable || !in.settings.may_mark)) {
        return command(create_move);
    }
    if (in.settings.stamp && !refused_.contains(stamp)) {
        return command(stamp);
    }
    // KubeVirt ignores an eviction if the VMI still has another node's mark.
    if (!refused_.contains(dry_run) && !refused_.contains(evict) && !in.forecast.pod_failed &&
        !in.has_any_mark()) {
        return command(state_ == State::dry_run_passed ? evict : dry_run);
    }
    return in.is_migratable() ? command(create_move) : std::nullopt;
}

void Request::on_result(EvacuationStep step, bool done) {
    if (!done) {
        refused_.insert(step);
        state_ = State::none;
    } else if (step == EvacuationStep::dry_run) {
        state_ = State::dry_run_passed;
    } else {
        state_ = step == EvacuationStep::create_move ? State::created : State::marked;
    }
}

void Request::on_error(EvacuationStep step, StepOutcome outcome, SteadyTime now) {
    if (state_ == State::dry_run_passed) {
        state_ = State::none;  // The dry run will be out of date at the retry.
    }
    if (outcome == StepOutcome::unavailable && starts_migration(step)) {
        constexpr std::chrono::seconds landing_time{20};
        const auto doubt = doubt_.value_or(Doubt{});
        doubt_ = step == EvacuationStep::create_move ? doubt
                                                     : Doubt{doubt.marks + 1, now + landing_time};
    }
}

bool Request::take_lost_mark(SteadyTime now) {
    if (!doubt_ || doubt_->marks == 0) {
        return false;
    }
    doubt_->marks -= now >= doubt_->lands_by ? 1 : 0;
    return true;
}

/// KubeVirt reads the policies once, when it hands the migration off.
bool Escalation::helps(const Inputs& in, SteadyTime now) const {
    const bool fits = in.forecast.duration && now + *in.forecast.duration <= in.cancel_at();
    const auto too_late = state_ == State::applied ? MovePhase::running : MovePhase::prepared;
    return !fits && in.forecast.escalated && state_ != State::ruled_out &&
           !in.has_reached(too_late) && in.vmi && !in.vmi->handed_off && in.is_migratable();
}

void Escalation::step(const Inputs& in, SteadyTime now) {
    if (state_ == State::unneeded || state_ == State::due) {
        state_ = helps(in, now) ? State::due : State::unneeded;
    }
}

Command Escalation::next(const Inputs& in) const {
    const auto& plan = in.forecast.escalated;
    if (state_ != State::due || !plan) {
        return std::nullopt;
    }
    return command(EvacuationStep::escalate, std::to_string(plan->completion_per_gib.count()));
}

std::optional<std::chrono::milliseconds> Escalation::duration(const Inputs& in,
                                                              SteadyTime now) const {
    const auto& plan = in.forecast.escalated;
    return plan && helps(in, now) ? plan->duration : in.forecast.duration;
}

}  // namespace scout::migration::evacuation
