// SPDX-License-Identifier: Apache-2.0
// The transitions. A become_*() function enters a state, and a step_*() function leaves it.
#include <algorithm>
#include <utility>

#include "migration/evacuation/evacuation.h"

namespace scout::migration {
namespace {

using evacuation::Reading;

constexpr std::chrono::seconds first_retry_delay{1};
constexpr unsigned max_retry_doublings = 10;
/// Covers a few API calls and the lag of the watches.
constexpr std::chrono::seconds replacement_timeout{5};
/// How long KubeVirt gets to retry by itself after a failure.
constexpr std::chrono::seconds kubevirt_retry_timeout{2};
/// The same for its first attempt, if the VM has migrated before.
constexpr std::chrono::seconds kubevirt_start_timeout{5};
/// How long its evacuation controller may still act on a cancelled mark.
constexpr std::chrono::seconds stale_mark_timeout{3};
constexpr const char* back_off_reason =
    "KubeVirt would start its next evacuation too late, so virt-scout replaces it with its own "
    "migration";

}  // namespace

void Evacuation::become(State state, Reason reason) {
    state_ = state;
    reason_ = std::move(reason);
    if (is_abandoned()) {
        backoff_ = {};  // Earlier errors must not delay the shutdown.
    }
}

void Evacuation::become_requesting() {
    in_.tracked.clear();
    become(Requesting{}, {.text = "waiting to migrate the VM"});
}

void Evacuation::become_migrating(const MoveFacts& migration) {
    attempts_.refused = 0;
    in_.tracked = migration.name;
    become(Migrating{}, {.text = "migration " + migration.name + " is in progress"});
}

void Evacuation::become_replacing(const char* reason, SteadyTime now) {
    ++attempts_.replaced;
    in_.tracked.clear();
    request_.reset();
    become(Replacing{.deadline = now + replacement_timeout}, {.text = reason});
}

void Evacuation::become_withdrawing(Reason reason) {
    become(is_withdrawn() ? State{Released{}} : Withdrawing{}, std::move(reason));
}

void Evacuation::release_early(Reason reason) {
    become(is<Deciding>() ? State{Released{}} : CleaningUp{}, std::move(reason));
}

/// One observation can cause several transitions, in the order below.
void Evacuation::step(SteadyTime now) {
    if (is<Idle>() && in_.launcher.marked && in_.launcher.alive) {
        become(Deciding{}, {.text = "its launcher was told to stop, and the VMI is being read"});
    }
    if (is<Idle>() || is_over() || step_common(now)) {
        return;
    }
    if (is<Deciding>()) {
        step_deciding(now);
    } else if (const auto* replacing = std::get_if<Replacing>(&state_)) {
        step_replacing(*replacing, now);
    } else if (is<Requesting>()) {
        step_requesting();
    } else if (is<Migrating>()) {
        step_migrating(now);
    } else {
        step_withdrawing(now);
    }
    if (is<Requesting, Replacing, Migrating>()) {
        replan(now);
    }
}

/// The transitions that all open states share. Returns false if the state's own step should run.
bool Evacuation::step_common(SteadyTime now) {
    const auto& vmi = in_.vmi;
    if (in_.reading == Reading::not_found) {
        become(Released{}, {Why::deleted, "the VMI is gone"});
    } else if (in_.is_deleted()) {
        become(Released{}, {Why::deleted, "the VMI is being deleted"});
    } else if (vmi && !vmi->node.empty() && vmi->node != in_.settings.node) {
        become(Migrated{}, {Why::moved, "it runs on " + vmi->node});
    } else if (in_.launcher.moved_away || (!in_.launcher.alive && in_.has_succeeded())) {
        become(Migrated{}, {Why::moved, "its guest has migrated to another node"});
    } else if (result_due_ > now && vmi && vmi->phase == "Running" && in_.active() != nullptr) {
        // Wait for the result: a launcher deletes its domain right after a successful migration.
    } else if (!in_.launcher.alive && why() != Why::slow_abort) {
        become(Released{}, is<Withdrawing>()
                               ? reason_
                               : Reason{Why::stopped, "its guest is no longer running"});
    } else if (in_.launcher.post_copy_failed) {
        become(Released{}, {Why::failed, "its guest was lost in a failed post-copy migration"});
    } else if (vmi && vmi->phase != "Running") {
        become(Released{}, {Why::stopped, "the VMI is in phase " + vmi->phase});
    } else if (in_.forecast.left_to_kubevirt) {
        become(Released{}, {Why::unwanted, "it was already migrating, and a hold adds no time"});
    } else if (now >= holds_until() && (!is_abortable() || now >= in_.killed_at())) {
        release_early(is<Withdrawing>() ? final_reason(now) : blame_failures(out_of_time(now)));
    } else if (now >= holds_until() && !is<Withdrawing>()) {
        // A release would not help, because virt-handler stops no guest that is migrating.
        become_withdrawing(blame_failures(out_of_time(now)));
    } else {
        return false;
    }
    return true;
}

void Evacuation::step_deciding(SteadyTime now) {
    const bool known = in_.reading == Reading::done || (in_.reading == Reading::failed && in_.vmi);
    if (now >= in_.leader_deadline()) {
        become(Released{}, {Why::leaderless, no_leader});
    } else if (!known && !in_.launcher.shutting_down) {
        return;
    } else if (auto reason = why_ineligible()) {
        become(Released{}, *std::move(reason));
    } else {
        become_requesting();
        step_requesting();
    }
}

void Evacuation::step_requesting() {
    if (const auto* migration = in_.active()) {
        become_migrating(*migration);
    }
}

void Evacuation::step_replacing(Replacing state, SteadyTime now) {
    const auto* migration = in_.active();
    if (migration != nullptr &&
        (migration->deleting || withdrawal_.deleted().contains(migration->name) ||
         is_in_flight(EvacuationStep::delete_move))) {
        return;  // Any other state would take our own deletion for a user's cancellation.
    }
    const bool has_successor = migration != nullptr && !in_.is_backing_off();
    if (has_successor || (has_replacement_failed(now) && !is_back_off_too_long(now))) {
        withdrawal_.restart();
        become(Requesting{.retry_at = state.create_at}, reason_);
        step_requesting();
    }
}

void Evacuation::step_migrating(SteadyTime now) {
    const auto* migration = in_.find(in_.tracked);
    // KubeVirt shows a deleted migration as failed before it is gone.
    if (migration == nullptr || migration->deleting) {
        become_withdrawing({Why::failed, "its migration " + in_.tracked +
                                             " was deleted, so no new one is started"});
    } else if (migration->phase == MovePhase::failed) {
        retry(now);
    }
}

void Evacuation::step_withdrawing(SteadyTime now) {
    if (abort_ && now >= stop_by() && in_.launcher.migrating && why() != Why::slow_abort) {
        reason_ = {Why::slow_abort,
                   "its migration was cancelled " + in_seconds(now - abort_->sent_at) +
                       " ago and is still being aborted: its guest has less than the " +
                       in_seconds(in_.reserve()) + " reserved for its shutdown"};
    }
    if (is_withdrawn()) {
        become(Released{}, final_reason(now));
    }
}

void Evacuation::retry(SteadyTime now) {
    Duration delay{0};  // KubeVirt does not back off after someone else's migration.
    if (request_.is_created()) {
        delay = first_retry_delay * (1U << std::min(attempts_.failed++, max_retry_doublings));
    } else if (request_.was_sent() || in_.is_marked()) {
        // The forecast also knows the failures from before this stop.
        const auto known =
            std::chrono::ceil<Duration>(in_.forecast.next_evacuation.value_or(now) - now);
        delay = std::max<Duration>(evacuation_back_off(++attempts_.failed), known);
    }
    escalation_.on_migration_failed();
    attempts_.last_failed = std::exchange(in_.tracked, {});
    const auto failed = attempts_.last_failed + " failed";
    if (const auto* next = in_.active()) {
        in_.tracked = next->name;
        become(Migrating{},
               {.text = "migration " + next->name + " is in progress, after " + failed});
    } else if (now + delay + escalation_.duration(in_, now).value_or(Duration{}) <= cancel_at()) {
        become(Requesting{}, {.text = "migration " + failed + "; retrying"});
        if (request_.is_created()) {
            request_.reset();
            backoff_.until = now + delay;
        }
    } else if (may_replace(now)) {
        become_replacing(back_off_reason, now);
    } else {
        become_withdrawing(
            {Why::failed, "migration " + failed + ", and the next one would be too late"});
    }
}

/// Escalates, replaces or gives up if the migration would otherwise miss its deadline.
void Evacuation::replan(SteadyTime now) {
    escalation_.step(in_, now);
    schedule_retry(now);
    const bool blocked = in_.source_is(SourceNode::handler_restarting) ||
                         (in_.active() != nullptr && in_.active()->obstacle != MoveObstacle::none);
    blocked_since_ = blocked ? std::optional{blocked_since_.value_or(now)} : std::nullopt;
    if (in_.is_backing_off() && is_back_off_too_long(now) && may_replace(now)) {
        become_replacing(back_off_reason, now);
    }
    if (auto reason = why_give_up(now)) {
        become_withdrawing(*std::move(reason));
    }
}

/// KubeVirt's evacuation controller skips a VMI while another pod of its last migration lives,
/// and nothing wakes it when that pod ends. It can still wake at any time while it sees the mark.
void Evacuation::schedule_retry(SteadyTime now) {
    const auto failed = std::ranges::count(in_.migrations, MovePhase::failed, &MoveFacts::phase);
    const bool skipped =
        !in_.migrations.empty() && (is<Replacing>() || (now > node_busy_at_ && may_replace(now)));
    const bool stalled = (failed > 0 || skipped) && in_.active() == nullptr &&
                         in_.is_migratable() && !request_.is_created();
    // Saving the VM matters more than that race, so a wait takes at most half the spare time.
    const auto after = [this, now](Duration wait) {
        const auto spare = std::chrono::floor<Duration>(cancel_at() - now) -
                           escalation_.duration(in_, now).value_or(Duration{});
        return now + std::clamp(spare / 2, Duration{}, wait);
    };
    if (auto* state = std::get_if<Requesting>(&state_)) {
        if (!stalled || !in_.is_marked()) {
            state->retry_at.reset();
        } else if (!state->retry_at) {
            state->retry_at =
                failed > 0 ? after(kubevirt_retry_timeout) : now + kubevirt_start_timeout;
        } else if (state->retry_at <= now && may_replace(now)) {
            become_replacing("KubeVirt does not retry, so virt-scout creates its own migration",
                             now);
        }
    }
    if (auto* state = std::get_if<Replacing>(&state_)) {
        // A controller that has created its migration creates no other one for the old mark.
        if (!stalled || !withdrawal_.cancel_sent() || !withdrawal_.deleted().empty()) {
            state->create_at.reset();
        } else if (!state->create_at) {
            const auto create_at = after(stale_mark_timeout);
            *state = {.deadline = create_at + replacement_timeout, .create_at = create_at};
        }
    }
}

/// The migration object can be gone before the launcher has finished the abort.
bool Evacuation::is_withdrawn() const {
    return !is_request_in_flight() && !withdrawal_.next(in_, request_) &&
           !withdrawal_.has_blocker(in_) && !in_.launcher.migrating;
}

/// Only once: if KubeVirt creates its evacuation again, it will keep doing so.
bool Evacuation::may_replace(SteadyTime now) const {
    const auto duration = escalation_.duration(in_, now);
    const bool can_unmark =
        !withdrawal_.cancel_refused() && (in_.settings.cancellable || !in_.is_marked());
    const bool can_start =
        in_.is_migratable() && in_.source_is(SourceNode::usable) && !in_.forecast.handler_stops;
    return attempts_.replaced == 0 && !request_.is_created() && can_unmark && can_start &&
           duration && now + *duration <= cancel_at();
}

bool Evacuation::has_replacement_failed(SteadyTime now) const {
    const auto* state = std::get_if<Replacing>(&state_);
    return state != nullptr &&
           (withdrawal_.is_futile(in_) || (now >= state->deadline && !is_request_in_flight()));
}

bool Evacuation::is_back_off_too_long(SteadyTime now) const {
    const auto duration = escalation_.duration(in_, now);
    return duration && in_.forecast.next_evacuation > cancel_at() - *duration;
}

}  // namespace scout::migration
