// SPDX-License-Identifier: Apache-2.0
// The command that each state sends to the leader, and what its result changes.
#include <algorithm>
#include <string>

#include "migration/evacuation/evacuation.h"

namespace scout::migration {
namespace {

using evacuation::command;
using evacuation::Reading;

constexpr std::chrono::milliseconds min_command_delay{250};
constexpr std::chrono::milliseconds max_command_delay{4'000};
/// An API server that has just started denies everything until it has loaded the RBAC rules.
constexpr std::chrono::seconds rbac_load_timeout{8};

}  // namespace

std::optional<EvacuationOrder> Evacuation::next(SteadyTime now) {
    step(now);
    if (sent_ || now < backoff_.until || (is_over() && now >= in_.killed_at())) {
        return std::nullopt;
    }
    auto next = due(now);
    if (next) {
        sent_ = Sent{.step = next->step, .at = now};
    }
    return next;
}

std::optional<SteadyTime> Evacuation::wake(SteadyTime now) const {
    std::optional<SteadyTime> first;
    const auto consider = [&first, now](bool applies, std::optional<SteadyTime> time) {
        first = applies && time > now && (!first || time < first) ? time : first;
    };
    if (const auto* requesting = std::get_if<Requesting>(&state_)) {
        consider(true, requesting->retry_at);
    } else if (const auto* replacing = std::get_if<Replacing>(&state_)) {
        consider(true, replacing->create_at);
        consider(true, replacing->deadline);
    }
    const bool waiting = is<Deciding, Requesting, Replacing>();
    const bool open = is_holding() || is<Withdrawing>();
    consider(waiting, in_.leader_deadline());
    consider(waiting, in_.forecast.numbers_due);
    consider(is_holding(), cancel_at());
    consider(open, result_due_);
    consider(open, stop_by());
    consider(open, in_.killed_at());
    consider(!sent_ && due(now), backoff_.until);
    return first;
}

Evacuation::Command Evacuation::due(SteadyTime now) const {
    if (is<Deciding>() || (is<Requesting, Replacing>() && in_.reading != Reading::done)) {
        return command(EvacuationStep::read_vmi);
    }
    if (is<Requesting, Replacing>() && in_.migrations_stale) {
        return command(EvacuationStep::list_moves);
    }
    if (const auto* requesting = std::get_if<Requesting>(&state_)) {
        return due_request(*requesting, now);
    }
    if (const auto* replacing = std::get_if<Replacing>(&state_)) {
        return due_replacement(*replacing, now);
    }
    if (is<Migrating>()) {
        return in_.looks_incoming() ? command(EvacuationStep::read_vmi) : due_while_migrating();
    }
    if (is<Withdrawing>()) {
        return withdrawal_.next(in_, request_);
    }
    return is<CleaningUp, Released>() ? due_after_release() : std::nullopt;
}

Evacuation::Command Evacuation::due_request(const Requesting& state, SteadyTime now) const {
    const bool requested = request_.is_accepted() || in_.is_marked();
    if (!requested && in_.forecast.defers_request(now)) {
        return std::nullopt;
    }
    if (auto escalate = escalation_.next(in_)) {
        return escalate;
    }
    if (state.retry_at && now >= *state.retry_at) {
        return command(EvacuationStep::create_move);
    }
    // An evacuation can be replaced only once, so a second mark could stall for good.
    const bool avoid_mark = attempts_.replaced > 0 || is_back_off_too_long(now);
    return requested ? std::nullopt : request_.next(in_, avoid_mark);
}

/// Each command waits until a watch shows the effect of the previous one.
Evacuation::Command Evacuation::due_replacement(const Replacing& state, SteadyTime now) const {
    if (in_.is_marked()) {
        return withdrawal_.cancel_sent() ? std::nullopt : command(EvacuationStep::cancel_mark);
    }
    if (in_.active() != nullptr) {
        return withdrawal_.next_deletion(in_);
    }
    if (auto escalate = escalation_.next(in_)) {
        return escalate;
    }
    return state.create_at > now ? std::nullopt : command(EvacuationStep::create_move);
}

Evacuation::Command Evacuation::due_while_migrating() const {
    // An evacuation that KubeVirt created together with our migration would move the VM again.
    for (const auto& each : in_.migrations) {
        if (request_.is_created() && each.phase == MovePhase::pending && each.name != in_.tracked &&
            !withdrawal_.deleted().contains(each.name)) {
            return command(EvacuationStep::delete_move, each.name);
        }
    }
    return in_.migrations_stale ? command(EvacuationStep::list_moves) : escalation_.next(in_);
}

/// A migration that starts after the release would still block the guest's shutdown.
Evacuation::Command Evacuation::due_after_release() const {
    if (handler_ == Handler::refused && in_.reading != Reading::not_found && in_.launcher.alive) {
        return command(EvacuationStep::touch);
    }
    if (in_.launcher.post_copy) {
        return std::nullopt;
    }
    if ((is<CleaningUp>() || request_.is_in_doubt()) && in_.launcher.alive) {
        return withdrawal_.next(in_, request_);
    }
    return withdrawal_.is_futile(in_) ? withdrawal_.next_deletion(in_) : std::nullopt;
}

void Evacuation::back_off(SteadyTime now) {
    const auto delay = std::clamp(backoff_.delay * 2, min_command_delay, max_command_delay);
    backoff_ = {.delay = delay, .until = now + delay};
}

void Evacuation::answered(const EvacuationOrder& sent, StepOutcome outcome, SteadyTime now) {
    const auto sent_at = sent_ ? sent_->at : now;
    sent_.reset();
    const bool reads_vmi = sent.step == EvacuationStep::read_vmi;
    if (outcome == StepOutcome::refused && (reads_vmi || sent.step == EvacuationStep::list_moves)) {
        denied_since_ = denied_since_.value_or(now);
        outcome = denied_since_ > now - rbac_load_timeout ? StepOutcome::unavailable : outcome;
    }
    if (outcome == StepOutcome::unavailable || outcome == StepOutcome::unsent) {
        if (reads_vmi && in_.reading == Reading::pending) {
            in_.reading = Reading::failed;
        } else if (sent.step == EvacuationStep::create_move && outcome != StepOutcome::unsent) {
            in_.migrations_stale = true;
        }
        request_.on_error(sent.step, outcome, now);
        back_off(now);
    } else {
        backoff_.delay = {};
        on_result(sent, outcome == StepOutcome::done, sent_at);
    }
    step(now);
}

void Evacuation::on_result(const EvacuationOrder& sent, bool done, SteadyTime sent_at) {
    switch (sent.step) {
        case EvacuationStep::read_vmi:
            return on_read_denied("VMI");
        case EvacuationStep::list_moves:
            return on_read_denied("VMIMs");
        case EvacuationStep::stamp:
        case EvacuationStep::dry_run:
        case EvacuationStep::evict:
            return request_.on_result(sent.step, done);
        case EvacuationStep::create_move:
            return on_created(done);
        case EvacuationStep::escalate:
            return escalation_.on_result(done);
        case EvacuationStep::cancel_mark:
            return withdrawal_.on_cancel(done);
        case EvacuationStep::delete_move:
            // Those two states delete only pending migrations.
            if (!abort_ && !is<Replacing, Migrating>()) {
                abort_ = in_.is_copying() ? Abort{sent_at, Abort::Copying{}}
                                          : Abort{sent_at, Abort::NotCopying{}};
            }
            return withdrawal_.on_deleted(sent.object);
        case EvacuationStep::delete_target:
            return;  // Only agents up to 0.8.0 send it.
        case EvacuationStep::touch:
            handler_ = Handler::woken;
    }
}

void Evacuation::on_read_denied(const std::string& kind) {
    if (is<CleaningUp>()) {
        become(Released{}, reason_);
    } else if (!is_over()) {
        become_withdrawing({Why::failed, "permission to read the " + kind + " was denied"});
    }
}

void Evacuation::on_created(bool done) {
    request_.on_result(EvacuationStep::create_move, done);
    in_.migrations_stale = !done;  // KubeVirt refuses it if someone else was faster.
    if (done) {
        withdrawal_.restart();
        if (const auto* state = std::get_if<Replacing>(&state_)) {
            become(Requesting{.retry_at = state->create_at}, reason_);
        }
    } else if (++attempts_.refused > 1 && !is_over()) {
        become_withdrawing({Why::failed, "KubeVirt refuses to migrate it"});
    }
}

}  // namespace scout::migration
