// SPDX-License-Identifier: Apache-2.0
// What becomes of the migration under way.
#include <algorithm>
#include <utility>

#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_text.h"

namespace scout::migration {
namespace {

using std::chrono::milliseconds;
using Why = EvacuationWhy;

constexpr std::chrono::seconds our_pause{1};
/// A few calls and what watches lag; KubeVirt may have marked it anew meanwhile.
constexpr std::chrono::seconds replacing_limit{5};
/// How long KubeVirt gets to retry by itself after a failure.
constexpr milliseconds kubevirt_retry_timeout{2'000};
/// The same for its first attempt, if the VM has migrated before.
constexpr std::chrono::seconds kubevirt_start_timeout{5};
/// How long its evacuation controller may still act on a cancelled mark. KubeVirt admits two
/// migrations that are created at the same moment.
constexpr milliseconds stale_mark_timeout{3'000};
constexpr unsigned most_doublings = 10;

/// An evacuation that KubeVirt begins no earlier than Outlook::next_evacuation.
bool is_in_back_off(const MoveFacts& move) {
    return move.phase == MovePhase::pending && move.backs_off;
}

}  // namespace

bool Evacuation::fits(SteadyTime now) const noexcept {
    return outlook_.duration && now + *outlook_.duration <= cancel_at();
}

/// KubeVirt looks for policies when it hands a move off, and never again (dossier §7).
bool Evacuation::may_escalate() const {
    const auto* const move = unfinished();
    const auto last = escalated_ ? MovePhase::prepared : MovePhase::scheduling;
    const bool open = move == nullptr || move->phase <= last;
    return outlook_.escalated && !escalation_useless_ && open && vmi_ && !vmi_->handed_off &&
           vmi_->is_to_be_moved();
}

/// How long the move takes by what it may use, or may be allowed to.
std::optional<milliseconds> Evacuation::planned(SteadyTime now) const {
    const auto& escalated = outlook_.escalated;
    return escalated && !fits(now) && may_escalate() ? escalated->duration : outlook_.duration;
}

/// An evacuation does: KubeVirt begins it no earlier than Outlook::next_evacuation.
bool Evacuation::begins_too_late(SteadyTime now) const {
    const auto duration = planned(now);
    return outlook_.next_evacuation && duration &&
           *outlook_.next_evacuation + *duration > cancel_at();
}

bool Evacuation::waits_too_long(SteadyTime now) const {
    const auto* const move = unfinished();
    return move != nullptr && is_in_back_off(*move) && begins_too_late(now);
}

/// One of ours waits for nothing. Once: where KubeVirt makes its own anew it goes on doing so.
bool Evacuation::may_replace(SteadyTime now) const {
    const auto duration = planned(now);
    const bool mark_can_go = settings_.cancellable || !is_marked_by_kubevirt();
    return !replaced_ && !ours_ && !cancel_refused_ && mark_can_go && !outlook_.handler_stops &&
           vmi_ && vmi_->source == SourceNode::usable && vmi_->is_to_be_moved() && duration &&
           now + *duration <= cancel_at();
}

void Evacuation::replace(SteadyTime now, const char* reason) {
    replaced_ = true;
    replaced_by_ = now + replacing_limit;
    followed_.clear();
    would_be_marked_ = false;
    requested_ = false;
    retry_at_.reset();
    enter(EvacuationState::held, {Why::going_on, reason});
}

bool Evacuation::has_replacing_failed(SteadyTime now) const {
    return replaced_by_ && (mark_stays() || (now >= *replaced_by_ && !is_requesting()));
}

/// What was taken back for it is no part of what may have to be later.
void Evacuation::end_replacing() {
    if (is_replacing()) {
        replaced_by_.reset();
        mark_cancelled_ = false;
        taken_back_.clear();
    }
}

/// The mark first, for with it set KubeVirt makes another one for each that is deleted. None: what
/// was ordered is not seen yet.
std::optional<EvacuationOrder> Evacuation::replacement(SteadyTime now) const {
    if (!read_live_ || !moves_known_) {
        return request(now);
    }
    if (is_marked_by_kubevirt()) {
        return mark_cancelled_ ? std::nullopt
                               : std::optional{EvacuationOrder{EvacuationStep::cancel_mark, {}}};
    }
    if (unfinished() != nullptr) {
        return removal();
    }
    if (auto order = escalation(); order || retry_at_ > now) {
        return order;
    }
    return EvacuationOrder{EvacuationStep::create_move, {}};
}

/// What is replaced is on its way out, also where it began a moment before.
const MoveFacts* Evacuation::to_follow() const {
    const auto* const move = unfinished();
    if (!is_replacing() || move == nullptr) {
        return move;
    }
    const bool is_deleted =
        was_deleted(move->name) || (in_flight_ && in_flight_->step == EvacuationStep::delete_move);
    return is_in_back_off(*move) || is_deleted || move->deleting ? nullptr : move;
}

void Evacuation::plan_escalation(SteadyTime now) {
    escalation_due_ = !escalated_ && !fits(now) && may_escalate();
}

/// KubeVirt's evacuation controller skips a VMI while another pod of its last migration lives,
/// and nothing wakes it when that pod ends. A migration of ours needs no wake-up and no back-off.
/// The controller can wake at any time while the mark is set, so the mark is cancelled first.
void Evacuation::note_stall(SteadyTime now) {
    const bool failed = std::any_of(moves_.begin(), moves_.end(), [](const auto& move) {
        return move.phase == MovePhase::failed;
    });
    const bool skipped =
        !moves_.empty() && (is_replacing() || (now > node_busy_at_ && may_replace(now)));
    const bool idle = state_ == EvacuationState::held && (failed || skipped) && !ours_ && vmi_ &&
                      vmi_->is_to_be_moved() && unfinished() == nullptr;
    if (idle && is_marked_by_kubevirt() && retry_at_ && now >= *retry_at_ && may_replace(now)) {
        replace(now, "KubeVirt does not retry, so virt-scout creates its own migration");
    }
    // A controller that has already created its migration creates no other one for the old mark.
    const bool may_react =
        is_replacing() ? mark_cancelled_ && taken_back_.empty() : is_marked_by_kubevirt();
    if (!idle || !may_react) {
        retry_at_.reset();
    } else if (!retry_at_ && !failed && !is_replacing()) {
        retry_at_ = now + kubevirt_start_timeout;
    } else if (!retry_at_) {
        // Saving the VM matters more than the race, so a wait takes at most half the spare time.
        const auto spare = std::chrono::floor<milliseconds>(cancel_at() - now) -
                           planned(now).value_or(milliseconds{0});
        retry_at_ = now + std::clamp(spare / 2, milliseconds{0},
                                     is_replacing() ? stale_mark_timeout : kubevirt_retry_timeout);
        if (is_replacing()) {
            replaced_by_ = *retry_at_ + replacing_limit;
        }
    }
}

void Evacuation::note_obstacle(SteadyTime now) {
    const auto* const move = unfinished();
    const bool blocked = (move != nullptr && move->obstacle != MoveObstacle::none) ||
                         (vmi_ && vmi_->source == SourceNode::handler_restarting);
    blocked_since_ = blocked ? std::optional{blocked_since_.value_or(now)} : std::nullopt;
}

void Evacuation::follow_move(SteadyTime now) {
    if (!followed_.empty()) {
        const auto at = std::find_if(moves_.begin(), moves_.end(),
                                     [this](const auto& move) { return move.name == followed_; });
        // KubeVirt shows one that was deleted as failed before it is gone.
        if (at == moves_.end() || at->deleting) {
            give_up({Why::failed,
                     "its migration " + followed_ + " was deleted, so no new one is started"});
            return;
        }
        if (at->phase == MovePhase::failed) {
            take_failure(now);
        }
        return;
    }
    if (const auto* const move = to_follow()) {
        end_replacing();
        refusals_ = 0;
        followed_ = move->name;
        enter(EvacuationState::moving,
              {Why::going_on, "migration " + followed_ + " is in progress"});
    }
}

void Evacuation::take_failure(SteadyTime now) {
    // KubeVirt waits after its own evacuations alone, not after what somebody else had begun
    // (dossier §6.5).
    const bool somebodys = !ours_ && !requested_ && !perhaps_requested_ && !is_marked_by_kubevirt();
    failures_ += somebodys ? 0 : 1;
    escalation_useless_ = escalation_useless_ || escalated_;
    auto pause = milliseconds{0};
    if (ours_) {
        pause = our_pause * (1U << std::min(failures_ - 1, most_doublings));
    } else if (!somebodys) {
        pause = evacuation_back_off(failures_);
        // It counts those of before the mark too.
        if (outlook_.next_evacuation) {
            pause =
                std::max(pause, std::chrono::ceil<milliseconds>(*outlook_.next_evacuation - now));
        }
    }
    const auto failed = std::exchange(followed_, {});
    last_failed_ = failed;
    if (const auto* const next = unfinished()) {
        followed_ = next->name;
        reason_ = "migration " + followed_ + " is in progress, after " + failed + " failed";
        return;
    }
    const bool in_time = now + pause + planned(now).value_or(milliseconds{0}) <= cancel_at();
    if (!in_time && may_replace(now)) {
        replace(now, back_off_reason);
        return;
    }
    if (!in_time) {
        give_up(
            {Why::failed, "migration " + failed + " failed, and the next one would be too late"});
        return;
    }
    enter(EvacuationState::held, {Why::going_on, "migration " + failed + " failed; retrying"});
    if (std::exchange(ours_, false)) {
        requested_ = false;
        not_before_ = now + pause;
    }
}

void Evacuation::note_abort(bool was_migrating, SteadyTime now) {
    if (was_migrating && !launcher_.migrating && launcher_.alive && !launcher_.moved_away &&
        cancelled_at_ && cancelled_running_ && !abort_took_) {
        abort_took_ = std::chrono::ceil<milliseconds>(now - *cancelled_at_);
    }
}

}  // namespace scout::migration
