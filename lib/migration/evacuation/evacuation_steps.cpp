// SPDX-License-Identifier: Apache-2.0
// What an evacuation asks for next, and what it makes of the answers.
#include <algorithm>
#include <utility>

#include "migration/evacuation/evacuation.h"

namespace scout::migration {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds first_pause{250};
constexpr milliseconds longest_pause{4000};
constexpr milliseconds rights_known_after{8000};

}  // namespace

std::optional<EvacuationOrder> Evacuation::next(SteadyTime now) {
    judge(now);
    if (in_flight_ || now < not_before_) {
        return std::nullopt;
    }
    in_flight_ = due(now);
    ordered_at_ = in_flight_ ? now : ordered_at_;
    if (in_flight_ && state_ == EvacuationState::released && now >= ends_at()) {
        in_flight_.reset();
    }
    return in_flight_;
}

std::optional<EvacuationOrder> Evacuation::due(SteadyTime now) const {
    switch (state_) {
        case EvacuationState::idle:
        case EvacuationState::moved:
            break;
        case EvacuationState::moving:
            if (has_succeeded() && launcher_.alive && !launcher_.migrating) {
                // It may be the migration that brought the guest here. Only an uncached read can
                // tell.
                return EvacuationOrder{EvacuationStep::read_vmi, {}};
            }
            // KubeVirt may have created an evacuation at the same moment as our own migration. The
            // one that waits would migrate the VM a second time.
            for (const auto& move : moves_) {
                if (ours_ && move.phase == MovePhase::pending && move.name != followed_ &&
                    !was_deleted(move.name)) {
                    return EvacuationOrder{EvacuationStep::delete_move, move.name};
                }
            }
            return moves_known_ ? escalation()
                                : std::optional{EvacuationOrder{EvacuationStep::list_moves, {}}};
        case EvacuationState::suspected:
            return EvacuationOrder{EvacuationStep::read_vmi, {}};
        case EvacuationState::held:
            return is_replacing() ? replacement(now) : request(now);
        case EvacuationState::given_up:
            return taking_back();
        case EvacuationState::released:
            if (vetoed_ && !touched_ && !vmi_gone_ && launcher_.alive) {
                return EvacuationOrder{EvacuationStep::touch, {}};
            }
            return left_behind();
    }
    return std::nullopt;
}

std::optional<EvacuationOrder> Evacuation::escalation() const {
    if (!escalation_due_ || !outlook_.escalated) {
        return std::nullopt;
    }
    return EvacuationOrder{EvacuationStep::escalate,
                           std::to_string(outlook_.escalated->completion_per_gib.count())};
}

/// In order: the proposal's own way, an eviction that KubeVirt turns into a mark, a VMIM of ours.
/// Nothing is asked for on the word of what may lag.
std::optional<EvacuationOrder> Evacuation::request(SteadyTime now) const {
    if (!read_live_) {
        return EvacuationOrder{EvacuationStep::read_vmi, {}};
    }
    if (!moves_known_) {
        return EvacuationOrder{EvacuationStep::list_moves, {}};
    }
    const bool begun = requested_ || is_marked_by_kubevirt();
    if (!begun && outlook_.defers_request(now)) {
        return std::nullopt;
    }
    if (auto order = escalation()) {
        return order;
    }
    if (retry_at_ && now >= *retry_at_) {
        return EvacuationOrder{EvacuationStep::create_move, {}};
    }
    if (begun) {
        return std::nullopt;
    }
    const bool is_moved = vmi_ && vmi_->is_to_be_moved();
    // A mark that cannot be cancelled would make KubeVirt replace every migration that we cancel.
    const bool avoid_mark =
        is_moved && (begins_too_late(now) || !settings_.cancellable || !settings_.may_mark);
    if (settings_.stamp && !stamp_useless_ && !avoid_mark) {
        return EvacuationOrder{EvacuationStep::stamp, {}};
    }
    // By the mark of another node KubeVirt would take it for moved already, and do nothing.
    const bool marked_elsewhere = vmi_ && !vmi_->marked_node.empty();
    if (!eviction_useless_ && !outlook_.pod_failed && !marked_elsewhere && !avoid_mark) {
        return EvacuationOrder{would_be_marked_ ? EvacuationStep::evict : EvacuationStep::dry_run,
                               {}};
    }
    return is_moved ? std::optional{EvacuationOrder{EvacuationStep::create_move, {}}}
                    : std::nullopt;
}

/// Nobody was told that it is to be moved, and no way to tell is left.
bool Evacuation::is_unheard(SteadyTime now) const {
    return read_live_ && moves_known_ && !requested_ && !is_marked_by_kubevirt() &&
           !outlook_.defers_request(now) && !request(now);
}

std::optional<SteadyTime> Evacuation::wake(SteadyTime now) const {
    std::optional<SteadyTime> first;
    const auto consider = [&first, now](SteadyTime time) {
        if (time > now && (!first || time < *first)) {
            first = time;
        }
    };
    switch (state_) {
        case EvacuationState::idle:
        case EvacuationState::moved:
            return std::nullopt;
        case EvacuationState::suspected:
        case EvacuationState::held:
            consider(leader_heard_ + settings_.patience);
            consider(outlook_.numbers_due.value_or(now));
            consider(replaced_by_.value_or(now));
            consider(retry_at_.value_or(now));
            [[fallthrough]];
        case EvacuationState::moving:
            consider(cancel_at());
            [[fallthrough]];
        case EvacuationState::given_up:
            consider(result_due_.value_or(now));
            consider(stop_by());
            consider(ends_at());
            [[fallthrough]];
        case EvacuationState::released:
            if (!in_flight_ && due(now)) {
                consider(not_before_);
            }
            break;
    }
    return first;
}

void Evacuation::try_later(SteadyTime now) {
    pause_ = std::clamp(pause_ * 2, first_pause, longest_pause);
    not_before_ = now + pause_;
}

/// An API server that has just started refuses everything until it has read who may what.
bool Evacuation::may_be_read_later(const EvacuationOrder& order, SteadyTime now) {
    if (order.step != EvacuationStep::read_vmi && order.step != EvacuationStep::list_moves) {
        return false;
    }
    refused_since_ = refused_since_.value_or(now);
    return now - *refused_since_ < rights_known_after;
}

/// It may have been done, and only its answer be lost.
void Evacuation::take_no_answer(const EvacuationOrder& order) {
    const bool marks = order.step == EvacuationStep::stamp || order.step == EvacuationStep::evict;
    const bool makes = order.step == EvacuationStep::create_move;
    marks_unanswered_ += marks ? 1 : 0;
    perhaps_requested_ = perhaps_requested_ || marks || makes;
    moves_known_ = moves_known_ && !makes;
}

void Evacuation::answered(const EvacuationOrder& order, StepOutcome outcome, SteadyTime now) {
    in_flight_.reset();
    if (outcome == StepOutcome::refused && may_be_read_later(order, now)) {
        outcome = StepOutcome::unavailable;
    }
    if (outcome == StepOutcome::unavailable) {
        take_no_answer(order);
        if (order.step == EvacuationStep::stamp || order.step == EvacuationStep::evict) {
            marks_land_by_ = now + std::chrono::seconds{20};
        }
    }
    if (outcome == StepOutcome::unavailable || outcome == StepOutcome::unsent) {
        read_failed_ = read_failed_ || order.step == EvacuationStep::read_vmi;
        // What was true for the dry run need not be true later.
        would_be_marked_ = false;
        try_later(now);
    } else {
        pause_ = milliseconds{0};
        take_outcome(order, outcome);
    }
    judge(now);
}

/// Refused: a right is missing. Without what it reads nothing can be asked for.
void Evacuation::take_unreadable(EvacuationStep step) {
    const std::string what = step == EvacuationStep::read_vmi ? "VMI" : "VMIMs";
    if (is_over()) {
        cut_short_ = false;
        return;
    }
    give_up({EvacuationWhy::failed, "permission to read the " + what + " was denied"});
}

void Evacuation::take_move(bool made) {
    requested_ = ours_ = made;
    would_be_marked_ = false;
    if (made) {
        replaced_by_.reset();
        mark_cancelled_ = false;
        taken_back_.clear();
    }
    // Somebody else may have been faster.
    moves_known_ = made;
    if (!made && ++refusals_ > 1 && !is_over()) {
        give_up({EvacuationWhy::failed, "KubeVirt refuses to migrate it"});
    }
}

void Evacuation::take_removal(const EvacuationOrder& order) {
    listed_again_ = false;
    if (order.step == EvacuationStep::delete_move) {
        // What waits in Pending and is replaced is no migration that would have to be aborted.
        if (!is_replacing() && state_ != EvacuationState::moving && !cancelled_at_) {
            cancelled_at_ = ordered_at_;
            cancelled_running_ = launcher_.migrating || is_running();
        }
        note_deleted(order.object);
    }
}

void Evacuation::take_outcome(const EvacuationOrder& order, StepOutcome outcome) {
    const bool done = outcome == StepOutcome::done;
    switch (order.step) {
        case EvacuationStep::read_vmi:
        case EvacuationStep::list_moves:
            take_unreadable(order.step);
            break;
        case EvacuationStep::stamp:
            requested_ = done;
            stamp_useless_ = !done;
            would_be_marked_ = false;
            break;
        case EvacuationStep::dry_run:
            would_be_marked_ = done;
            eviction_useless_ = !done;
            break;
        case EvacuationStep::evict:
            requested_ = done;
            eviction_useless_ = !done;
            would_be_marked_ = false;
            break;
        case EvacuationStep::create_move:
            take_move(done);
            break;
        case EvacuationStep::cancel_mark:
            mark_cancelled_ = true;
            cancel_refused_ = !done;
            break;
        case EvacuationStep::delete_move:
        case EvacuationStep::delete_target:
            take_removal(order);
            break;
        case EvacuationStep::touch:
            touched_ = true;
            break;
        case EvacuationStep::escalate:
            escalated_ = done;
            escalation_useless_ = !done;
            escalation_due_ = false;
            break;
    }
}

}  // namespace scout::migration
