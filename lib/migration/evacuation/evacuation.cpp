// SPDX-License-Identifier: Apache-2.0
// Records observations, and responds to queries.
#include "migration/evacuation/evacuation.h"

#include <algorithm>
#include <array>
#include <utility>

namespace scout::migration {
namespace {

using evacuation::Reading;

/// The leader reports every 10 s.
constexpr std::chrono::seconds leader_silence_timeout{15};
/// KubeVirt records the result of a migration a few seconds after the source guest is gone.
constexpr std::chrono::seconds result_timeout{10};

/// virt-handler doubles its wait after each refusal, and only a leader can wake it sooner.
bool is_last_hook_call(const evacuation::Inputs& in, SteadyTime now) {
    const bool alone = !in.leader_connected || now - in.leader_seen_at >= leader_silence_timeout;
    return alone && !in.is_handed_off() && now + (now - in.stop_began) >= in.stop_by();
}

}  // namespace

Evacuation::Evacuation(EvacuationSettings settings, SteadyTime leader_seen_at)
    : in_{.settings = std::move(settings), .leader_seen_at = leader_seen_at} {}

void Evacuation::use(EvacuationSettings settings, SteadyTime now) {
    in_.settings = std::move(settings);
    step(now);
}

void Evacuation::saw_launcher(const LauncherFacts& launcher, SteadyTime now, Duration stop_age) {
    if (launcher.alive) {
        result_due_.reset();
    } else if (in_.launcher.alive && in_.is_handed_off()) {
        result_due_ = now + result_timeout;
    }
    const bool aborted =
        in_.launcher.migrating && !launcher.migrating && launcher.alive && !launcher.moved_away;
    if (aborted && abort_ && std::holds_alternative<Abort::Copying>(abort_->progress)) {
        abort_->progress = std::chrono::ceil<Duration>(now - abort_->sent_at);
    }
    if (launcher.marked) {
        in_.stop_began = is<Idle>() ? now - stop_age : std::min(in_.stop_began, now - stop_age);
    }
    in_.launcher = launcher;
    step(now);
}

/// A VMI names its new node only when its migration has ended, which is late in post-copy.
bool Evacuation::has_arrived(const VmiFacts& vmi) const {
    return vmi.node == in_.settings.node || (in_.vmi && in_.vmi->node == in_.settings.node);
}

void Evacuation::saw_vmi(VmiFacts vmi, SteadyTime now) {
    if (vmi.uid != in_.settings.vmi_uid) {
        return;
    }
    if (has_arrived(vmi)) {
        in_.vmi = std::move(vmi);
        if (is_abandoned() && in_.is_marked()) {
            withdrawal_.on_mark_seen(request_, now);
        }
    }
    step(now);
}

void Evacuation::read_vmi(std::optional<VmiFacts> vmi, SteadyTime now) {
    sent_.reset();
    if (!vmi || vmi->uid != in_.settings.vmi_uid) {
        in_.reading = Reading::not_found;
        backoff_.delay = {};
    } else if (has_arrived(*vmi) || vmi->deleting || vmi->phase != "Running") {
        in_.reading = Reading::done;
        in_.vmi = std::move(vmi);
        backoff_.delay = {};
        if (is<Migrating>() && in_.looks_incoming()) {
            become_requesting();
        }
    } else {
        in_.reading = Reading::pending;
        back_off(now);
    }
    step(now);
}

void Evacuation::saw_moves(std::vector<MoveFacts> migrations, SteadyTime now) {
    const bool listed = is_in_flight(EvacuationStep::list_moves);
    if (listed) {
        sent_.reset();
        backoff_.delay = {};
    }
    if (listed && is_abandoned()) {
        withdrawal_.on_listed();
    }
    const auto is_new_evacuation = [this](const MoveFacts& each) {
        return each.backs_off && !each.is_final() && in_.find(each.name) == nullptr;
    };
    if (is_abandoned() && std::ranges::any_of(migrations, is_new_evacuation)) {
        withdrawal_.on_mark_seen(request_, now);
    }
    // Only a list can tell a deleted migration from a watch that lags.
    in_.migrations_stale = !listed && is<Migrating>() &&
                           std::ranges::count(migrations, in_.tracked, &MoveFacts::name) == 0;
    if (!in_.migrations_stale) {
        in_.migrations = std::move(migrations);
    }
    step(now);
}

void Evacuation::saw_outlook(const Outlook& forecast, SteadyTime now) {
    in_.forecast = forecast;
    step(now);
}

void Evacuation::heard_leader(SteadyTime now) {
    in_.leader_seen_at = std::max(in_.leader_seen_at, now);
    in_.leader_connected = true;
}

HookAnswer Evacuation::answer(SteadyTime now) {
    step(now);
    if (!is_holding() || !in_.launcher.alive) {
        return {};
    }
    if (is_last_hook_call(in_, now)) {
        release_early(
            {Why::leaderless, std::string{no_leader} + ", and virt-handler would retry too late"});
        return {};
    }
    handler_ = Handler::refused;
    // No countdown: each distinct text becomes a separate Event.
    return {.allow = false,
            .why = (is<Deciding>() ? "deciding: " : "held: ") + reason() +
                   "; the hold ends after " + in_seconds(stop_by() - in_.stop_began) +
                   " at the latest"};
}

bool Evacuation::holds_sigterm(SteadyTime now) const {
    // A guest cannot shut down while it is copied.
    const bool aborting =
        is<Withdrawing>() && in_.launcher.migrating && now < stop_by() && in_.leader_connected;
    return in_.launcher.alive && (is_holding() || aborting);
}

EvacuationState Evacuation::state() const {
    using enum EvacuationState;
    constexpr std::array reported{idle,  suspected, held,     held,    moving,
                                  moved, given_up,  released, released};
    static_assert(reported.size() == std::variant_size_v<State>);
    return reported.at(state_.index());
}

SteadyTime Evacuation::holds_until() const {
    return is<Migrating>() && in_.launcher.post_copy ? in_.killed_at() : stop_by();
}

SteadyTime Evacuation::takeover_at() const {
    if (result_due_) {
        return std::max(in_.killed_at(), *result_due_);
    }
    return in_.launcher.post_copy ? in_.killed_at() : cancel_at();
}

bool Evacuation::is_begun() const {
    return request_.was_sent() || is_request_in_flight() || in_.is_marked() || is<Replacing>() ||
           in_.active() != nullptr;
}

bool Evacuation::awaits_slot(SteadyTime now) const {
    if (in_.active() == nullptr) {
        // Older KubeVirt versions create no evacuation while the node is at its limit.
        return in_.is_marked() && attempts_.failed == 0;
    }
    return !has_slot() && in_.active()->obstacle == MoveObstacle::none &&
           !(in_.is_backing_off() && in_.forecast.next_evacuation > now);
}

bool Evacuation::is_retrying(SteadyTime now) const {
    constexpr std::chrono::seconds short_delay{5};
    return (is<Replacing>() || (is<Requesting>() && attempts_.failed > 0)) &&
           in_.active() == nullptr && backoff_.until <= now + short_delay;
}

bool Evacuation::is_abortable() const {
    return in_.launcher.alive && in_.launcher.migrating && !in_.launcher.post_copy;
}

std::optional<Evacuation::Duration> Evacuation::abort_took() const {
    const auto* took = abort_ ? std::get_if<Duration>(&abort_->progress) : nullptr;
    return took != nullptr ? std::optional{*took} : std::nullopt;
}

}  // namespace scout::migration
