// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/followed_launcher.h"

#include <algorithm>
#include <utility>

#include "migration/evacuation/vm_protection.h"

namespace scout::agent {
namespace {

using migration::EvacuationState;
using migration::EvacuationStep;
using migration::StepOutcome;

/// Watches are that far behind what was read live, at most.
constexpr std::chrono::seconds watch_lag{1};
/// The kubelet looks each 10 s, and the agent each 5 s while nothing is near.
constexpr std::chrono::seconds kubelet_looks_within{15};
/// The leader's watch of a pod may be so far behind what its launcher was told.
constexpr std::chrono::seconds deletion_seen_within{3};
/// Of a launcher that answers: a mark is to become a request in 250 ms.
constexpr std::chrono::milliseconds numbers_within{150};
/// Measuring costs the guest's host a little.
constexpr std::chrono::seconds rate_is_good_for{10};
/// A new dirty rate shows in the launcher's cached statistics after 3.3 s, or twice that.
constexpr std::chrono::seconds rate_within{7};
constexpr std::chrono::seconds cancel_interval{3};
/// The leader's cancellation comes first, because it also clears the evacuation mark.
constexpr std::chrono::seconds own_abort_delay{1};
/// How long the deadline of a previous agent's stop stays open. A new leader takes up to 20 s.
constexpr std::chrono::seconds grace_periods_timeout{25};
constexpr std::uint64_t kib = 1024;
constexpr std::uint64_t mib = std::uint64_t{1} << 20U;
/// No guest has, or writes, more; products of what a launcher says stay in range.
constexpr std::uint64_t most_units = std::uint64_t{1} << 40U;
constexpr std::uint64_t most_bytes = std::uint64_t{1} << 56U;

std::uint64_t bytes(std::uint64_t count, std::uint64_t unit) {
    return std::min(count, most_units) * unit;
}

migration::EvacuationSettings settings_for(const FollowedLauncher::Made& made,
                                           const std::string& vmi_uid, bool prestop) {
    auto settings = made.settings;
    settings.vmi_uid = vmi_uid;
    // Every KubeVirt with Plugins can cancel a mark, but the preStop hook also runs on 1.6.
    settings.may_mark = !(made.cancel_unknown && prestop);
    return settings;
}

std::optional<std::chrono::milliseconds> duration_with_escalation(
    const migration::Outlook& outlook) {
    return outlook.escalated ? std::optional{outlook.escalated->duration} : outlook.duration;
}

}  // namespace

migration::LauncherFacts launcher_facts(const launcher::Domain& domain) noexcept {
    const bool paused = domain.status == "Paused";
    const bool own_post_copy =
        domain.migration && domain.migration->mode == "PostCopy" && !domain.migration->end;
    return {.alive = launcher::is_alive(domain),
            .marked = domain.marked,
            .post_copy = own_post_copy || (paused && domain.reason == "Postcopy"),
            .post_copy_failed = paused && domain.reason == "PostcopyFailed",
            .moved_away = launcher::has_moved_away(domain),
            .shutting_down = domain.first_shutdown_request.has_value(),
            .migrating = launcher::migration_in_progress(domain)};
}

bool can_be_evacuated(const launcher::Domain& domain) noexcept {
    return !domain.vmi_uid.empty() && launcher::is_alive(domain) &&
           !launcher::is_not_yet_here(domain) && !domain.first_shutdown_request;
}

bool was_signalled(const launcher::Domain& domain) noexcept {
    return domain.marked && !domain.vmi_uid.empty() && !launcher::is_not_yet_here(domain) &&
           !launcher::has_moved_away(domain);
}

FollowedLauncher::FollowedLauncher(std::string pod_uid, const launcher::Domain& domain,
                                   const Made& made, SteadyTime now)
    : pod_uid_(std::move(pod_uid)),
      space_(domain.space),
      vmi_(domain.name),
      vmi_uid_(domain.vmi_uid),
      marked_at_(made.marked_at),
      followed_since_(now),
      observed_(made.observed),
      assumed_(made.assumed),
      escalation_(made.escalation),
      machine_(settings_for(made, domain.vmi_uid, made.prestop), made.leader_heard),
      prestop_(made.prestop),
      node_ends_(made.node_ends),
      handler_stops_(made.handler_stops),
      listed_pod_(made.listed_pod) {
    if (made.leader_lost) {
        machine_.lost_leader();
    }
    if (made.asked_before) {
        machine_.was_asked_before();
        grace_allowance_ =
            std::chrono::ceil<std::chrono::seconds>(now - marked_at_) + grace_periods_timeout;
    }
    keep(domain);
    look_ahead(now);
    saw(&domain, true, now);
}

void FollowedLauncher::keep(const launcher::Domain& domain) {
    memory_kib_ = domain.memory_kib;
    domain_grace_ = domain.grace;
    huge_pages_ = domain.huge_pages;
    emulated_ = domain.cpu && domain.cpu->virt_type == "qemu";
    tied_ = !domain.cpu || !domain.cpu->ties || !domain.cpu->ties->empty();
}

void FollowedLauncher::saw_stop_hook(bool running, SteadyTime now) {
    prestop_ = observed_ || (running && !signalled_);
    if (prestop_) {
        signal_delay_ = std::chrono::floor<std::chrono::seconds>(now - marked_at_);
    }
}

/// The kubelet deletes a pod that has ended with a grace period of 0, which is no deadline. Other
/// controllers may fail and delete a pod whose launcher still runs.
bool FollowedLauncher::has_pod_ended() const noexcept {
    return pod_ && pod_->deletion_grace == std::chrono::seconds{0} &&
           (pod_->phase == "Succeeded" || (pod_->phase == "Failed" && !responding_));
}

void FollowedLauncher::saw(const launcher::Domain* domain, bool responding, SteadyTime now) {
    gone_ = domain == nullptr;
    responding_ = responding;
    use_domain(has_pod_ended() ? nullptr : domain, now);
}

void FollowedLauncher::use_domain(const launcher::Domain* domain, SteadyTime now) {
    // Under observation the question is what would have happened had the guest been held.
    migration::LauncherFacts facts{.alive = observed_};
    if (domain != nullptr && !observed_) {
        keep(*domain);
        signalled_ = domain->marked;
        prestop_ = prestop_ && !signalled_;
        facts = launcher_facts(*domain);
    }
    facts.marked = true;
    abortable_ = facts.alive && facts.migrating && !facts.post_copy;
    machine_.saw_launcher(facts, now,
                          std::chrono::floor<std::chrono::milliseconds>(now - marked_at_));
}

void FollowedLauncher::measured(const launcher::DomainStats& stats, SteadyTime now) {
    if (stats.dirty_mib_s && !stats_) {
        stale_rate_start_ = stats.dirty_rate_start;
    } else if (stats.dirty_mib_s && stats.dirty_rate_start != stale_rate_start_) {
        dirty_mib_s_ = stats.dirty_mib_s;
    }
    stats_ = stats;
    copy_speed_.saw(stats.job.data_remaining, stats.job.memory_bps, now);
    write_rate_.saw(stats.job.dirty_rate);
}

bool FollowedLauncher::take_dirty_rate_turn(SteadyTime now) {
    if (is_over() || gone_ || observed_ || is_unproven() || machine_.is_running() ||
        machine_.state() == EvacuationState::given_up || now < next_rate_at_) {
        return false;
    }
    next_rate_at_ = now + rate_is_good_for;
    return true;
}

bool FollowedLauncher::take_cancel_turn(SteadyTime now) {
    // A stop that is released, or undecided for lack of a leader, is blocked by a migration all the
    // same. One that virt-scout never meant to hold is left to KubeVirt.
    const bool abandoned = machine_.state() == EvacuationState::given_up ||
                           machine_.state() == EvacuationState::suspected ||
                           (machine_.state() == EvacuationState::released &&
                            machine_.why() != migration::EvacuationWhy::unwanted);
    // The launcher's timer ends later than assumed if SIGTERM came while no agent was running.
    const bool has_time = now < marked_at_ + outlook_.budget.ends ||
                          outlook_.budget.limit == migration::StopLimit::launcher;
    // Without the pod's grace periods the deadline is a guess, and the migration may have time.
    const bool overdue = abortable_ && abandoned && (has_leader_facts() || listed_pod_) &&
                         now >= machine_.cancel_at() + own_abort_delay && has_time;
    if (observed_ || !(overdue || machine_.blocks_owner_stop()) || now < next_cancel_at_) {
        return false;
    }
    next_cancel_at_ = now + cancel_interval;
    return true;
}

void FollowedLauncher::saw_vmi(migration::VmiFacts facts, SteadyTime now) {
    machine_.saw_vmi(std::move(facts), now);
    settle();
}

void FollowedLauncher::take(const EvacuationFacts& facts, const Clock& clock) {
    const auto now = clock.steady();
    unproven_ = facts.unproven;
    numbers_ = facts.numbers;
    downtime_ = facts.downtime;
    disks_ = facts.disks;
    escalated_ = facts.escalated;
    next_evacuation_.reset();
    if (facts.next_evacuation) {
        constexpr std::chrono::milliseconds most = std::chrono::hours{24};
        next_evacuation_ = now + std::clamp(*facts.next_evacuation - clock.wall(), -most, most);
    }
    if (facts.pod) {
        const bool with_mark = !pod_ || now - followed_since_ <= deletion_seen_within;
        deleted_first_ = deleted_first_ || (facts.pod->deletion_grace && with_mark);
        pod_ = facts.pod;
    }
    if (has_pod_ended()) {
        use_domain(nullptr, now);
    }
    if (facts.vmi) {
        vmi_told_ = true;
        vmi_grace_ = facts.vmi->grace;
    }
    look_ahead(now);
    if (facts.vmi) {
        machine_.saw_vmi(facts.vmi->facts, now);
    }
    if (facts.moves) {
        take_moves(*facts.moves, false, now);
    }
    settle();
}

/// A watch may be behind a live list: then a migration of the list would seem to be deleted. And
/// while a list is being made, nothing else must be taken for it.
void FollowedLauncher::take_moves(std::vector<migration::MoveFacts> moves, bool live,
                                  SteadyTime now) {
    const auto has = [&moves](const std::string& name) {
        return std::any_of(moves.begin(), moves.end(),
                           [&name](const auto& move) { return move.name == name; });
    };
    if (live) {
        listed_.clear();
        listed_at_ = now;
        for (const auto& move : moves) {
            if (!move.is_final()) {
                listed_.push_back(move.name);
            }
        }
    } else if (listing_ || (now - listed_at_ < watch_lag &&
                            !std::all_of(listed_.begin(), listed_.end(), has))) {
        return;
    }
    machine_.saw_moves(std::move(moves), now);
    if (!machine_.is_running()) {
        running_since_.reset();
        copy_speed_ = {};
        write_rate_ = {};
    } else if (!running_since_) {
        running_since_ = now;
    }
}

void FollowedLauncher::answered(const migration::EvacuationOrder& order, EvacuationResult result,
                                SteadyTime now) {
    const bool done = result.outcome == StepOutcome::done;
    listing_ = listing_ && order.step != EvacuationStep::list_moves;
    if (order.step == EvacuationStep::read_vmi && done) {
        vmi_told_ = true;
        if (result.vmi) {
            vmi_grace_ = result.vmi->grace;
            liveness_kill_ = liveness_kill_ || result.liveness_kill;
            kubelet_stop_ = result.kubelet_stop;
            look_ahead(now);
        }
        machine_.read_vmi(result.vmi ? std::optional{std::move(result.vmi->facts)} : std::nullopt,
                          now);
    } else if (order.step == EvacuationStep::list_moves && done) {
        take_moves(std::move(result.moves), true, now);
    } else {
        machine_.answered(order, result.outcome, now);
    }
    settle();
}

std::optional<migration::EvacuationOrder> FollowedLauncher::next(SteadyTime now) {
    auto order = machine_.next(now);
    listing_ = listing_ || (order && order->step == EvacuationStep::list_moves);
    return order;
}

void FollowedLauncher::look_ahead(SteadyTime now) {
    if (has_leader_facts() || now - followed_since_ >= grace_periods_timeout) {
        grace_allowance_ = {};
    }
    const auto turn = outlook_.turn;
    outlook_ = migration::outlook_of(subject(now), assumed_);
    outlook_.turn = turn;
    outlook_.next_evacuation = next_evacuation_;
    outlook_.numbers_due = numbers_due();
    outlook_.extra_grace =
        std::max(outlook_.budget.ends - stock_pod_grace(), std::chrono::seconds{0});
    machine_.saw_outlook(outlook_, now);
}

/// KubeVirt fixes a migration's policy at the hand-off, 2 to 3 s after the request. That is before
/// the first dirty rate is known. So if escalation is allowed, the request waits for the rate,
/// provided that the migration still fits.
std::optional<SteadyTime> FollowedLauncher::numbers_due() const {
    if (!stats_) {
        return followed_since_ + numbers_within;
    }
    const auto duration = duration_with_escalation(outlook_);
    const auto due = followed_since_ + rate_within;
    const bool fits = duration && due + *duration + migration::start_margin <= machine_.cancel_at();
    const bool wanted = escalation_ != migration::Escalation::none && !dirty_mib_s_ && !observed_;
    return wanted && fits ? std::optional{due} : std::nullopt;
}

/// The kubelet chooses the grace period when it starts the eviction. A threshold that is passed
/// later does not shorten it.
void FollowedLauncher::kubelet_gives(std::optional<std::chrono::seconds> now_due,
                                     std::optional<std::chrono::seconds> soft, SteadyTime now) {
    if (now - followed_since_ > kubelet_looks_within) {
        return;
    }
    if (now_due && *now_due > migration::minimum_grace) {
        likely_grace_ = now_due;
    }
    if (now == followed_since_) {
        eviction_grace_ = now_due ? now_due : soft;
    }
}

/// The agent's own measurement is no proof of an eviction. A wrong short deadline loses the VM,
/// while a wrong long one costs the guest a second or two that it could not have used.
std::optional<std::chrono::seconds> FollowedLauncher::kubelet_grace(SteadyTime now) const {
    if (kubelet_stop_ == migration::KubeletStop::immediate) {
        return migration::minimum_grace;
    }
    if (kubelet_stop_ == migration::KubeletStop::evicted) {
        return likely_grace_ ? likely_grace_ : eviction_grace_;
    }
    // A deletion through the API has its own grace period, and the leader may report it late.
    const bool settled = observed_ || now - followed_since_ >= deletion_seen_within;
    return settled && !deleted_first_ ? likely_grace_ : std::nullopt;
}

std::chrono::seconds FollowedLauncher::stock_pod_grace() const noexcept {
    return domain_grace_.value_or(migration::StopTimes{}.vmi_grace) + migration::pod_patience;
}

std::chrono::seconds FollowedLauncher::pod_grace() const noexcept {
    const auto stock = stock_pod_grace();
    const auto& pod = known_pod();
    return pod ? pod->grace.value_or(stock) : stock + grace_allowance_;
}

std::chrono::seconds FollowedLauncher::launcher_grace() const noexcept {
    // What its launcher says is in force; what the VMI says may have been changed since.
    const auto stock =
        domain_grace_.value_or(vmi_grace_.value_or(migration::StopTimes{}.vmi_grace)) +
        migration::launcher_patience;
    const auto& pod = known_pod();
    return pod ? pod->launcher_grace.value_or(stock) : stock + grace_allowance_;
}

std::optional<std::chrono::milliseconds> FollowedLauncher::take_abort() {
    const auto took = machine_.abort_took();
    return took && !std::exchange(abort_taken_, true) ? took : std::nullopt;
}

void FollowedLauncher::set_turn(migration::QueueTurn turn, SteadyTime now) {
    outlook_.turn = turn;
    // What shall be held is only now known to fit.
    const auto held = [this] {
        const auto state = machine_.state();
        return state == EvacuationState::held || state == EvacuationState::moving;
    };
    const bool was_held = held();
    machine_.saw_outlook(outlook_, now);
    if (observed_ && verdict_.empty() && was_held && held() && !outlook_.awaits_numbers(now)) {
        verdict_ = "observed only: the stop would be delayed and the VM migrated";
    }
    settle();
}

migration::StopTimes FollowedLauncher::times(SteadyTime now) const {
    migration::StopTimes times;
    times.prestop = prestop_;
    times.launcher_grace = launcher_grace() + signal_delay_;
    times.pod_grace = pod_grace();
    if (pod_ && pod_->deletion_grace) {
        // A deletion cannot extend a stop that had begun before it.
        times.deletion_grace =
            deleted_first_ ? *pod_->deletion_grace : std::min(*pod_->deletion_grace, pod_grace());
    }
    if (const auto grace = kubelet_grace(now)) {
        times.kubelet_grace = std::min(*grace, pod_grace());
    }
    if (node_ends_) {
        const auto ends = std::chrono::floor<std::chrono::seconds>(*node_ends_ - marked_at_);
        times.kubelet_grace = std::min(times.kubelet_grace.value_or(ends), ends);
    }
    return times;
}

ToldPod FollowedLauncher::grace_periods(SteadyTime now) const {
    auto periods = times(now);
    periods.prestop = true;  // leaves out the launcher's own limit
    return {.grace = migration::stop_budget(periods).ends, .launcher_grace = launcher_grace()};
}

/// Its launcher knows what is in use, and its leader how much that may become.
migration::CopiedDisks FollowedLauncher::disks() const {
    auto disks = disks_;
    if (stats_) {
        const auto in_use = std::min(stats_->pod_disks.bytes, most_bytes);
        disks.bytes.least = in_use;
        disks.bytes.likely = std::max(disks.bytes.likely, in_use);
        disks.bytes.most = std::max(disks.bytes.most, in_use);
        disks.counted += std::min(stats_->pod_disks.counted, in_use);
    }
    return disks;
}

migration::MoveSubject FollowedLauncher::subject(SteadyTime now) const {
    migration::MoveSubject subject{
        .memory = bytes(memory_kib_, kib), .settings = numbers_, .downtime = downtime_};
    subject.disks = disks();
    // Probes also fail on a node that is under pressure or shutting down.
    subject.liveness_kill =
        liveness_kill_ ||
        (kubelet_stop_ == migration::KubeletStop::failed_probe && !likely_grace_ && !node_ends_);
    subject.handler_stops = handler_stops_;
    subject.pod_failed = pod_ && pod_->phase == "Failed";
    subject.times = times(now);
    subject.escalation = escalation_;
    subject.escalated = escalated_;
    const auto& vmi = machine_.vmi();
    subject.handed_off = vmi && vmi->handed_off;
    subject.left = std::chrono::floor<std::chrono::milliseconds>(machine_.cancel_at() - now);
    subject.tied = tied_;
    subject.abort = {.emulated = emulated_, .seen = slowest_abort_};
    if (running_since_) {
        subject.running = std::chrono::floor<std::chrono::milliseconds>(now - *running_since_);
    }
    if (stats_) {
        const auto in = [](std::optional<std::uint64_t> count, std::uint64_t unit) {
            return count ? std::optional{bytes(*count, unit)} : std::nullopt;
        };
        subject.resident =
            migration::memory_in_use({.rss = huge_pages_ ? std::nullopt : in(stats_->rss_kib, kib),
                                      .available = in(stats_->available_kib, kib),
                                      .unused = in(stats_->unused_kib, kib)});
        const auto rate = write_rate_.least();
        subject.dirty_rate = rate ? rate : in(dirty_mib_s_, mib);
        subject.remaining = stats_->job.data_remaining;
        subject.copy_speed = copy_speed_.fastest();
    }
    return subject;
}

migration::MoveCandidate FollowedLauncher::candidate(SteadyTime now) const {
    const auto& vmi = machine_.vmi();
    const bool wanted =
        vmi && vmi->is_to_be_moved() && machine_.state() != EvacuationState::given_up;
    const auto duration = duration_with_escalation(outlook_);
    return {.duration = duration.value_or(std::chrono::milliseconds{0}),
            .left = std::chrono::floor<std::chrono::milliseconds>(machine_.cancel_at() - now),
            .wanted = wanted && duration.has_value(),
            .begun = machine_.is_begun(),
            .running = machine_.has_slot(),
            .awaits_slot = machine_.awaits_slot(now),
            .retrying = machine_.is_retrying(now),
            .measured_duration = migration::measured_duration(subject(now), assumed_)};
}

void FollowedLauncher::use(const Made& made, SteadyTime now) {
    assumed_ = made.assumed;
    escalation_ = made.escalation;
    machine_.use(settings_for(made, vmi_uid_, prestop_), now);
}

migration::HookAnswer FollowedLauncher::answer(SteadyTime now) {
    return observed_ ? migration::HookAnswer{} : machine_.answer(now);
}

/// Under observation the first decision is all that counts.
void FollowedLauncher::settle() {
    const bool let_go = machine_.is_over() || machine_.state() == EvacuationState::given_up;
    if (observed_ && verdict_.empty() && let_go) {
        verdict_ = "observed only: the stop would not be delayed: " + machine_.reason();
    }
}

EvacuationState FollowedLauncher::state() const noexcept {
    return verdict_.empty() ? machine_.state() : EvacuationState::released;
}

std::string FollowedLauncher::reason() const {
    return verdict_.empty() ? machine_.reason() : verdict_;
}

bool FollowedLauncher::take_change() {
    auto now = reason();
    if (seen_state_ == state() && seen_reason_ == now) {
        return false;
    }
    seen_state_ = state();
    seen_reason_ = std::move(now);
    seen_over_ = is_over();
    return true;
}

bool FollowedLauncher::take_deadline_change() {
    return std::exchange(seen_cancel_at_, machine_.takeover_at()) != machine_.takeover_at();
}

EvacuationLine FollowedLauncher::line(const Clock& clock) const {
    const auto cancel_in =
        std::chrono::floor<std::chrono::milliseconds>(machine_.takeover_at() - clock.steady());
    // Without the agent SIGTERM arrives, and the launcher's own limit starts to run.
    const auto kept = outlook_.budget.ends - std::chrono::floor<std::chrono::milliseconds>(
                                                 machine_.cancel_at() - marked_at_);
    const auto left =
        std::chrono::floor<std::chrono::milliseconds>(machine_.stop_by() - clock.steady());
    return {.space = space_,
            .vmi = vmi_,
            .vmi_uid = vmi_uid_,
            .pod_uid = pod_uid_,
            .state = state(),
            .reason = reason(),
            .stop_by = clock.wall() + left,
            .cancel_in = cancel_in,
            .cancel_after_loss = launcher_grace() - kept};
}

}  // namespace scout::agent
