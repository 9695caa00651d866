// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/evacuations.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/async/heartbeat.h"
#include "base/logging.h"
#include "migration/evacuation/queue_turns.h"

namespace scout::agent {
namespace {

using migration::StepOutcome;

/// The time that is left goes on by itself.
constexpr std::chrono::seconds think_again{1};
/// A launcher remembers its numbers for 3.25 s (dossier §1.4).
constexpr std::chrono::milliseconds measure_again{3'300};
constexpr unsigned stock_slots = 2;
/// So long virt-handler waits for an agent that is not there: then its node is left out, with a few
/// seconds for that to be written.
constexpr auto longest_unseen = agent_silence_limit + std::chrono::seconds{5};
/// After a start all launchers have been asked once by then.
constexpr std::chrono::seconds finding{15};
/// A launcher shows SIGTERM well within this time after its preStop hook ends.
constexpr std::chrono::seconds sigterm_timeout{5};
/// An evacuation gets a turn every second, so a longer gap means that the agent was paused.
constexpr std::chrono::seconds max_turn_gap{5};

}  // namespace

const launcher::Domain* Evacuations::domain_of(const launcher::LauncherTable& launchers,
                                               std::string_view pod_uid) {
    const auto found = launchers.launchers().find(pod_uid);
    if (found == launchers.launchers().end()) {
        return nullptr;
    }
    const auto& domain = found->second.domain;
    return domain ? &*domain : nullptr;
}

Evacuations::Evacuations(Options options, const Clock& clock, EvacuationMetrics& metrics,
                         std::function<void()> changed)
    : options_(std::move(options)),
      clock_(clock),
      metrics_(metrics),
      changed_(std::move(changed)),
      begun_(clock.steady()),
      slots_(stock_slots) {}

bool Evacuations::is_mode(EvacuationMode mode) const noexcept {
    return rules_ && rules_->mode == mode;
}

FollowedLauncher::Options Evacuations::launcher_options(SteadyTime now) const {
    const auto rules = rules_.value_or(EvacuationRules{});
    // A connected leader sends nothing to an idle node, so its silence counts from the stop.
    const std::optional lost_at = heard_.value_or(now - rules.patience);
    return {.settings = {.node = options_.node,
                         .act = rules.mode != EvacuationMode::off,
                         .stamp = rules.stamp,
                         .cancellable = rules.cancellable,
                         .reserve = rules.reserve,
                         .patience = rules.patience},
            .assumed = options_.assumed,
            .escalation = rules.escalation,
            .cancel_unknown = rules.cancel_unknown,
            .leader_lost_at = there_ ? std::nullopt : lost_at,
            .node_ends = node_ends_,
            .handler_stops = handler_stops_,
            .whole_grace = rules.whole_grace,
            .no_plugin = rules.no_plugin};
}

FollowedLauncher* Evacuations::find(std::string_view vmi_uid) {
    FollowedLauncher* found = nullptr;
    for (auto& [pod, each] : followed_) {
        if (each.vmi_uid() == vmi_uid && (found == nullptr || !each.is_over())) {
            found = &each;
        }
    }
    return found;
}

/// Of two launchers with one VMI that were told to stop, one is enough: what is asked for is asked
/// for the VMI.
FollowedLauncher* Evacuations::adopt(const std::string& pod_uid, const launcher::Launcher& launcher,
                                     SteadyTime now) {
    const auto& domain = launcher.domain;
    if (!domain || disowned_.contains(pod_uid)) {
        return nullptr;
    }
    const bool observed = is_mode(EvacuationMode::observe);
    const bool hooked = stop_hooks_.contains(pod_uid);
    const bool stops = (hooked || domain->marked) && can_be_evacuated(*domain);
    if (!stops && !(observed && was_signalled(*domain))) {
        return nullptr;
    }
    // A pod that only claims to run this VMI must not keep out the real launcher.
    std::erase_if(followed_, [this, &domain](const auto& each) {
        const bool impostor = each.second.vmi_uid() == domain->vmi_uid && each.second.is_disputed();
        return impostor && disowned_.insert(each.first).second;
    });
    if (const auto* const twin = find(domain->vmi_uid); twin != nullptr && !twin->is_over()) {
        return nullptr;
    }
    // In mode act the hook would have reported the stop at once.
    const auto began = observed ? now : marked_at(pod_uid, launcher, now);
    using Phase = LauncherStop::Phase;
    const auto phase = domain->marked ? Phase::signalled : Phase::in_hook;
    const LauncherStop::Start start{
        .phase = observed ? Phase::observed : phase,
        .at = began,
        .inherited = began < begun_,
        .listed_pod = listed_pod(pod_uid),
        .wall_at = clock_.wall() - std::chrono::floor<std::chrono::milliseconds>(now - began),
        .hook_ends_alone = hooked && stop_hooks_.at(pod_uid).ends_alone};
    const auto [at, added] =
        followed_.try_emplace(pod_uid, pod_uid, *domain, start, launcher_options(now), now);
    members_changed_ = members_changed_ || added;
    think(at->second, now);
    return &at->second;
}

/// A pod that is newer than the list is taken to have KubeVirt's own grace periods. A leader before
/// 0.8.0 lists none.
std::optional<ToldPod> Evacuations::listed_pod(const std::string& pod_uid) const {
    if (!listed_pods_) {
        const auto kept = inherited_pods_.find(pod_uid);
        return kept == inherited_pods_.end() ? std::nullopt : std::optional{kept->second};
    }
    const auto found = listed_pods_->find(pod_uid);
    if (found == listed_pods_->end()) {
        return ToldPod{};
    }
    const auto& pod = found->second;
    return pod.grace
               ? std::optional{ToldPod{.grace = pod.grace, .launcher_grace = pod.launcher_grace}}
               : std::nullopt;
}

void Evacuations::remember(KeptMarks kept) {
    const auto now = clock_.steady();
    marks_ = std::move(kept.marks);
    unseen_since_ = std::max(kept.alive.value_or(now - longest_unseen), now - longest_unseen);
    all_found_at_ = now + finding;
}

void Evacuations::note_running() {
    const auto now = clock_.steady();
    const auto last = std::exchange(running_at_, now).value_or(now);
    if (now - last > max_turn_gap) {
        unseen_since_ = std::max(last, now - longest_unseen);
        all_found_at_ = now + finding;
    }
}

SteadyTime Evacuations::marked_at(const std::string& pod_uid, const launcher::Launcher& launcher,
                                  SteadyTime now) {
    auto since = launcher.marked_since.value_or(now);
    if (unseen_since_ && now < all_found_at_ && launcher.unmarked < all_found_at_ - finding) {
        since =
            std::min(since, std::max(*unseen_since_, launcher.unmarked.value_or(*unseen_since_)));
    }
    const auto [at, added] = marks_.try_emplace(pod_uid, since);
    marks_revision_ += added ? 1 : 0;
    return at->second;
}

/// In any mode, for the rules may change; and of a migration's target before its guest is there:
/// the launcher counts from its SIGTERM on (dossier §3.2).
void Evacuations::note_marks(const launcher::LauncherTable& launchers, SteadyTime now) {
    const auto& all = launchers.launchers();
    if (now >= all_found_at_) {
        unseen_since_.reset();
    }
    for (const auto& [pod, hook] : stop_hooks_) {
        marks_revision_ += marks_.try_emplace(pod, hook.started).second ? 1 : 0;
        hook_seen_at_[pod] = now;
    }
    std::erase_if(hook_seen_at_, [&all](const auto& each) { return !all.contains(each.first); });
    stopping_guests_ = 0;
    for (const auto& [pod, launcher] : all) {
        if (launcher.domain && launcher.domain->marked) {
            static_cast<void>(marked_at(pod, launcher, now));
            stopping_guests_ += is_stopping(*launcher.domain) ? 1 : 0;
        }
    }
    // Before they are found nobody knows which are gone.
    if (!all.empty()) {
        marks_revision_ +=
            std::erase_if(marks_, [&all](const auto& each) { return !all.contains(each.first); });
    }
}

/// A kubelet that restarts kills a preStop hook and forgets its eviction. The pod then runs on, and
/// its next stop needs a new evacuation with a new deadline.
void Evacuations::forget_abandoned_stops(const launcher::LauncherTable& launchers) {
    marks_revision_ += std::erase_if(marks_, [this, &launchers](const auto& mark) {
        const auto& pod = mark.first;
        const auto launcher = launchers.launchers().find(pod);
        const auto seen = hook_seen_at_.find(pod);
        const auto hook_ended = seen == hook_seen_at_.end() ? begun_ : seen->second;
        if (launcher == launchers.launchers().end() || !launcher->second.domain ||
            launcher->second.domain->marked ||
            launcher->second.unmarked.value_or(begun_) < hook_ended + sigterm_timeout) {
            return false;
        }
        const auto found = followed_.find(pod);
        if (found != followed_.end() &&
            (!found->second.was_over() || orders_.has(found->second.vmi_uid()))) {
            return false;
        }
        members_changed_ = followed_.erase(pod) > 0 || members_changed_;
        hook_seen_at_.erase(pod);
        return true;
    });
}

void Evacuations::follow(const launcher::LauncherTable& launchers, SteadyTime now) {
    const auto& all = launchers.launchers();
    for (auto& [pod, each] : followed_) {
        // After a pause of the agent, a hook is still listed although it ended with its lease.
        const auto hook = stop_hooks_.find(pod);
        const bool hooked = hook != stop_hooks_.end();
        each.stop().on_hook(hooked, hooked ? std::min(now, hook->second.lease_ends) : now);
        const auto* const domain = domain_of(launchers, pod);
        each.on_poll(domain, domain != nullptr && all.at(pod).misses == 0, now);
    }
    forget_abandoned_stops(launchers);
    note_marks(launchers, now);
    std::erase_if(disowned_, [&all](const auto& pod) { return !all.contains(pod); });
    if (!rules_ || is_mode(EvacuationMode::off)) {
        return;
    }
    for (const auto& [pod, launcher] : all) {
        if (!followed_.contains(pod)) {
            adopt(pod, launcher, now);
        }
    }
}

void Evacuations::turn(const launcher::LauncherTable& launchers) {
    const auto now = clock_.steady();
    follow(launchers, now);
    expire(now);
    learn_aborts(now);
    look_ahead(now);
    give_orders(now);
    note_all();
}

void Evacuations::expire(SteadyTime now) {
    for (const auto& open : orders_.expire(now)) {
        unanswered(open, now);
    }
}

void Evacuations::unanswered(const EvacuationOrders::Open& open, SteadyTime now) {
    const auto found = followed_.find(open.pod_uid);
    if (found != followed_.end()) {
        found->second.on_result(open.order, {.outcome = StepOutcome::unavailable}, now);
    }
}

void Evacuations::node_shuts_down(std::optional<std::chrono::seconds> pods_get,
                                  bool handler_stops) {
    handler_stops_ = handler_stops || !pods_get;
    node_ends_ = pods_get ? std::optional{clock_.steady() + *pods_get} : std::nullopt;
    tell_node_ends();
}

void Evacuations::tell_node_ends() {
    for (auto& [pod, each] : followed_) {
        each.on_node_shutdown(node_ends_, handler_stops_);
    }
    changed_();
}

/// The next migrations of this node are cancelled that much earlier.
void Evacuations::learn_aborts(SteadyTime now) {
    if (now - std::exchange(last_turn_, now) > max_turn_gap || !there_) {
        interrupted_at_ = now;
    }
    for (auto& [pod, each] : followed_) {
        if (const auto took = each.take_abort()) {
            // An outage would count as a slow hypervisor, and cost the next VMs their time.
            if (interrupted_at_ <= now - *took) {
                aborts_.add(*took, now);
            }
            metrics_.aborted(*took);
            spdlog::info("migration aborted vmi_uid={} pod={} ms={} slowest_ms={}",
                         log_value(each.vmi_uid()), log_value(pod), took->count(),
                         aborts_.slowest(now).count());
        }
        each.set_slowest_abort(aborts_.slowest(now));
    }
}

void Evacuations::think(FollowedLauncher& launcher, SteadyTime now) const {
    if (options_.kubelet_grace) {
        // FollowedLauncher applies the pod's own grace period, once the leader has reported it.
        constexpr std::chrono::hours any{24};
        launcher.stop().on_pressure(options_.kubelet_grace(any),
                                    options_.soft_grace ? options_.soft_grace(any) : std::nullopt,
                                    now);
    }
    launcher.stop().on_memory(options_.is_out_of_memory && options_.is_out_of_memory());
    launcher.update_forecast(now);
}

void Evacuations::look_ahead(SteadyTime now) {
    std::vector<FollowedLauncher*> open;
    std::vector<migration::MoveCandidate> candidates;
    for (auto& [pod, each] : followed_) {
        if (!each.is_over()) {
            think(each, now);
            open.push_back(&each);
            candidates.push_back(each.candidate(now));
        } else if (!each.is_gone()) {
            // SIGTERM starts the launcher's own timer, which can advance the deadline.
            each.update_forecast(now);
        }
    }
    const auto turns = migration::queue_turns(candidates, slots_);
    const bool busy =
        slots_ == 0 || std::ranges::any_of(candidates, &migration::MoveCandidate::running);
    for (std::size_t i = 0; i < open.size(); ++i) {
        if (busy) {
            open[i]->machine().saw_busy_node(now);
        }
        open[i]->set_turn(turns[i], now);
    }
}

/// What cannot be asked for now is answered at once, so that who waits for it goes on.
void Evacuations::give_orders(SteadyTime now) {
    for (auto& [pod, each] : followed_) {
        const bool judged = each.is_observed() && each.is_over();
        if (judged || each.is_disputed() || orders_.has(each.vmi_uid())) {
            continue;
        }
        auto order = each.machine().next(now);
        if (!order) {
            continue;
        }
        if (there_ && !each.is_observed()) {
            const bool decides = each.state() == migration::EvacuationState::suspected;
            orders_.give(each.vmi_uid(), pod, *std::move(order), decides, now);
        } else {
            each.on_result(*order, {.outcome = StepOutcome::unsent}, now);
        }
    }
}

void Evacuations::note(const std::string& pod_uid, FollowedLauncher& launcher) {
    const bool was_over = launcher.was_over();
    lines_changed_ = (launcher.take_deadline_change() && !was_over) || lines_changed_;
    if (!launcher.take_change()) {
        return;
    }
    lines_changed_ = true;
    const auto line = launcher.line(clock_);
    spdlog::info("launcher pod is stopping state={} vmi={} pod={} reason={}",
                 migration::to_string(line.state), log_value(line.space + "/" + line.vmi),
                 log_value(pod_uid), log_value(line.reason));
    if (launcher.is_over() && !was_over) {
        metrics_.ended(line.state, launcher.why());
    }
}

void Evacuations::note_all() {
    EvacuationMetrics::ByState count{};
    for (auto each = followed_.begin(); each != followed_.end();) {
        auto& launcher = each->second;
        note(each->first, launcher);
        // A launcher that is gone takes what is known of it along, once all is done.
        if (launcher.is_gone() && launcher.is_over() && !orders_.has(launcher.vmi_uid())) {
            members_changed_ = true;
            each = followed_.erase(each);
            continue;
        }
        ++count[static_cast<std::size_t>(launcher.state())];
        ++each;
    }
    metrics_.set(count);
}

SteadyTime Evacuations::wake() const {
    const auto now = clock_.steady();
    auto next = std::min(orders_.next_expiry(), power_buttons_.next_due());
    if (lines_changed_ && there_ && tell_lines_at_ > now) {
        next = std::min(next, tell_lines_at_);
    }
    // A running hook needs its heartbeat, and one that ended may have been abandoned.
    if (!stop_hooks_.empty() || !hook_seen_at_.empty() || stopping_guests_ > 0) {
        next = std::min(next, now + think_again);
    }
    for (const auto& [pod, each] : followed_) {
        if (!each.is_over() || each.machine().blocks_owner_stop()) {
            next = std::min(next, now + think_again);
        }
        if (!each.is_over() && each.measure_at > now) {
            next = std::min(next, each.measure_at);
        }
        if (const auto time = each.is_observed() ? std::nullopt : each.machine().wake(now)) {
            next = std::min(next, *time);
        }
    }
    return next;
}

std::vector<std::string> Evacuations::to_measure() {
    const auto now = clock_.steady();
    std::vector<std::string> pods;
    for (auto& [pod, each] : followed_) {
        if (!each.is_over() && !each.is_gone() && each.measure_at <= now) {
            each.measure_at = now + measure_again;
            pods.push_back(pod);
        }
    }
    return pods;
}

void Evacuations::measured(const std::string& pod_uid, const launcher::DomainStats& stats) {
    if (const auto found = followed_.find(pod_uid); found != followed_.end()) {
        found->second.on_stats(stats, clock_.steady());
        changed_();
    }
}

bool Evacuations::take_dirty_rate_turn(std::string_view pod_uid) {
    const auto found = followed_.find(pod_uid);
    return found != followed_.end() && found->second.take_dirty_rate_turn(clock_.steady());
}

std::vector<std::string> Evacuations::to_poll() const {
    std::vector<std::string> pods;
    for (const auto& [pod, hook] : stop_hooks_) {
        pods.push_back(pod);
    }
    for (const auto& [pod, seen] : hook_seen_at_) {
        if (!stop_hooks_.contains(pod) && clock_.steady() - seen < sigterm_timeout) {
            pods.push_back(pod);
        }
    }
    return pods;
}

}  // namespace scout::agent
