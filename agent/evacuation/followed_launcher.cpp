// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/followed_launcher.h"

#include <algorithm>
#include <utility>

#include "cluster/evacuation/stop_hook_script.h"
#include "launcher/launcher_table.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::agent {
namespace {

using migration::EvacuationState;
using migration::EvacuationStep;
using migration::MoveFacts;
using std::chrono::milliseconds;

constexpr std::chrono::seconds migration_watch_lag{1};
/// A stop should become a request within 250 ms.
constexpr milliseconds first_stats_timeout{150};
constexpr std::chrono::seconds dirty_rate_interval{10};
/// A new dirty rate shows in the launcher's cached statistics after 3.3 s, or twice that.
constexpr std::chrono::seconds dirty_rate_timeout{7};
constexpr std::chrono::seconds cancel_interval{3};
/// The leader's cancellation comes first, because it also clears the evacuation mark.
constexpr std::chrono::seconds own_abort_delay{1};

migration::EvacuationSettings settings_for(const FollowedLauncher::Options& options,
                                           const std::string& vmi_uid, bool in_hook) {
    auto settings = options.settings;
    settings.vmi_uid = vmi_uid;
    // Every KubeVirt with Plugins can cancel a mark, but the preStop hook also runs on 1.6.
    settings.may_mark = !(options.cancel_unknown && in_hook);
    return settings;
}

std::optional<milliseconds> duration_with_escalation(const migration::Outlook& forecast) {
    return forecast.escalated ? std::optional{forecast.escalated->duration} : forecast.duration;
}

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

}  // namespace

bool can_be_evacuated(const launcher::Domain& domain) noexcept {
    return !domain.vmi_uid.empty() && launcher::is_alive(domain) &&
           !launcher::is_not_yet_here(domain) && !domain.first_shutdown_request;
}

bool was_signalled(const launcher::Domain& domain) noexcept {
    return domain.marked && !domain.vmi_uid.empty() && !launcher::is_not_yet_here(domain) &&
           !launcher::has_moved_away(domain);
}

FollowedLauncher::FollowedLauncher(std::string pod_uid, const launcher::Domain& domain,
                                   const LauncherStop::Start& start, const Options& options,
                                   SteadyTime now)
    : names_{.space = domain.space,
             .vmi = domain.name,
             .vmi_uid = domain.vmi_uid,
             .pod_uid = std::move(pod_uid)},
      start_(start),
      stop_(start, now),
      machine_(settings_for(options, domain.vmi_uid, stop_.is_in_hook()),
               options.leader_lost_at.value_or(now)),
      options_(options),
      subject_{.escalation = options.escalation} {
    if (options.leader_lost_at) {
        machine_.lost_leader();
    }
    if (start.inherited) {
        machine_.was_asked_before();
    }
    on_node_shutdown(options.node_ends, options.handler_stops);
    store_domain(domain);
    update_forecast(now);
    pass_domain(&domain, now);
}

void FollowedLauncher::configure(const Options& options, SteadyTime now) {
    options_ = options;
    subject_.escalation = options.escalation;
    machine_.use(settings_for(options, vmi_uid(), stop_.is_in_hook()), now);
}

void FollowedLauncher::on_node_shutdown(std::optional<SteadyTime> ends, bool handler_stops) {
    stop_.on_node_shutdown(ends);
    subject_.handler_stops = handler_stops;
}

/// The kubelet deletes a pod that has ended with a grace period of 0, which is no deadline. Other
/// controllers may fail and delete a pod whose launcher still runs.
bool FollowedLauncher::has_pod_ended() const {
    const auto* pod = stop_.pod();
    return pod != nullptr && pod->deletion_grace == std::chrono::seconds{0} &&
           (pod->phase == "Succeeded" ||
            (pod->phase == "Failed" && contact_ != Contact::responding));
}

void FollowedLauncher::on_poll(const launcher::Domain* domain, bool responding, SteadyTime now) {
    const auto contact = responding ? Contact::responding : Contact::silent;
    contact_ = domain == nullptr ? Contact::gone : contact;
    pass_domain(has_pod_ended() ? nullptr : domain, now);
}

void FollowedLauncher::store_domain(const launcher::Domain& domain) {
    stop_.on_domain(domain.marked, domain.grace);
    load_.on_domain(domain);
    has_older_copy_ = launcher::migration_in_progress(domain) && domain.migration &&
                      domain.migration->start.value_or(WallTime::max()) <= start_.wall_at;
    subject_.abort.emulated = domain.cpu && domain.cpu->virt_type == "qemu";
    subject_.tied = !domain.cpu || !domain.cpu->ties || !domain.cpu->ties->empty();
}

void FollowedLauncher::pass_domain(const launcher::Domain* domain, SteadyTime now) {
    // An observed stop is evaluated as if the guest had been held.
    migration::LauncherFacts status{.alive = is_observed()};
    if (domain != nullptr && !is_observed()) {
        store_domain(*domain);
        status = launcher_facts(*domain);
    }
    status.marked = true;
    // Rounded up, so that the machine's deadline is not later than earliest_cancel_at().
    machine_.saw_launcher(status, now, std::chrono::ceil<milliseconds>(now - stop_.began()));
}

void FollowedLauncher::on_vmi(migration::VmiFacts vmi, SteadyTime now) {
    machine_.saw_vmi(std::move(vmi), now);
    record_verdict();
}

void FollowedLauncher::on_report(const EvacuationFacts& report, const Clock& clock) {
    const auto now = clock.steady();
    subject_.settings = report.numbers;
    subject_.downtime = report.downtime;
    subject_.disks = report.disks;
    subject_.escalated = report.escalated;
    forecast_.next_evacuation.reset();
    if (report.next_evacuation) {
        constexpr milliseconds day = std::chrono::hours{24};
        forecast_.next_evacuation =
            now + std::clamp(*report.next_evacuation - clock.wall(), -day, day);
    }
    if (report.pod) {
        stop_.on_pod(*report.pod, now);
        subject_.pod_failed = report.pod->phase == "Failed";
    }
    if (has_pod_ended()) {
        pass_domain(nullptr, now);
    }
    if (report.vmi) {
        identity_ = Identity::confirmed;
        stop_.on_vmi(report.vmi->grace);
        own_reserve_ = report.vmi->facts.reserve;
    } else if (!is_confirmed() || (report.unproven && contact_ != Contact::responding)) {
        identity_ = report.unproven ? Identity::disputed : Identity::claimed;
    }
    update_forecast(now);
    if (report.vmi) {
        machine_.saw_vmi(report.vmi->facts, now);
    }
    if (report.moves && !is_watch_behind(*report.moves, now)) {
        pass_migrations(*report.moves, now);
    }
    record_verdict();
}

/// A watch that lags behind a list would make a listed migration look deleted.
bool FollowedLauncher::is_watch_behind(const std::vector<MoveFacts>& watched,
                                       SteadyTime now) const {
    const auto is_missing = [&watched](const MoveFacts& each) {
        return !each.is_final() && std::ranges::count(watched, each.name, &MoveFacts::name) == 0;
    };
    return machine_.is_in_flight(EvacuationStep::list_moves) ||
           (now - listed_at_ < migration_watch_lag && std::ranges::any_of(listed_, is_missing));
}

void FollowedLauncher::pass_migrations(std::vector<MoveFacts> migrations, SteadyTime now) {
    machine_.saw_moves(std::move(migrations), now);
    load_.on_migration(machine_.is_running(), now);
}

void FollowedLauncher::on_result(const migration::EvacuationOrder& command, EvacuationResult result,
                                 SteadyTime now) {
    const bool done = result.outcome == migration::StepOutcome::done;
    if (done && command.step == EvacuationStep::read_vmi) {
        identity_ = Identity::confirmed;
        if (result.vmi) {
            stop_.on_vmi(result.vmi->grace);
            own_reserve_ = result.vmi->facts.reserve;
            stop_.on_cause(result.kubelet_stop);
            subject_.liveness_kill = subject_.liveness_kill || result.liveness_kill;
            update_forecast(now);
        }
        machine_.read_vmi(result.vmi ? std::optional{result.vmi->facts} : std::nullopt, now);
    } else if (done && command.step == EvacuationStep::list_moves) {
        listed_ = std::move(result.moves);
        listed_at_ = now;
        pass_migrations(listed_, now);
    } else {
        machine_.answered(command, result.outcome, now);
    }
    record_verdict();
}

migration::MoveSubject FollowedLauncher::subject(SteadyTime now) const {
    auto subject = subject_;
    const auto& vmi = machine_.vmi();
    subject.times =
        is_observed() ? stop_.times(now, migration::added_grace(reserve())) : stop_.times(now);
    subject.liveness_kill = subject.liveness_kill || stop_.is_probe_kill();
    subject.handed_off = vmi && vmi->handed_off;
    subject.left = std::chrono::floor<milliseconds>(machine_.cancel_at() - now);
    load_.apply(subject, now);
    return subject;
}

/// Under the Plugin, the launcher's own timer leaves no room for the whole grace period.
bool FollowedLauncher::keeps_whole_grace() const {
    const bool by_plugin = start_.phase == LauncherStop::Phase::signalled && !options_.no_plugin;
    return options_.whole_grace && !own_reserve_ && !by_plugin;
}

std::chrono::seconds FollowedLauncher::reserve() const {
    return keeps_whole_grace() ? migration::whole_reserve(stop_.guest_grace())
                               : own_reserve_.value_or(std::chrono::floor<std::chrono::seconds>(
                                     options_.settings.reserve));
}

SteadyTime FollowedLauncher::earliest_cancel_at(SteadyTime now) const {
    return stop_.began() + stop_.shortest_grace(now) - forecast_.reserve.value_or(reserve()) -
           forecast_.abort_time;
}

void FollowedLauncher::plan_shutdown(SteadyTime now) {
    const auto ends = forecast_.budget.ends;
    const auto usual = stop_.default_pod_grace() + migration::added_grace(reserve());
    forecast_.extra_grace = std::max(ends, usual) - usual;
    if (start_.hook_ends_alone) {
        forecast_.abort_time += migration::hook_overhead;
    }
    forecast_.unheld = stop_.is_signalled() && (options_.no_plugin || start_.hook_ends_alone);
    forecast_.out_of_memory = stop_.starves_node();
    // A release is final, and the leader may yet report a longer period or a shorter reserve.
    if (is_confirmed() || now >= stop_.noticed() + cluster::unanswered_hook_time) {
        forecast_.reserve = reserve();
    }
    // Stock KubeVirt lets an earlier copy run until it kills the guest, so only the rest is free.
    if (forecast_.reserve && has_older_copy_ && keeps_whole_grace()) {
        const auto rest = ends - stop_.launcher_grace() - forecast_.abort_time;
        forecast_.left_to_kubevirt = rest <= milliseconds{0};
        forecast_.reserve = std::clamp(rest, milliseconds{0}, *forecast_.reserve);
    }
}

void FollowedLauncher::update_forecast(SteadyTime now) {
    stop_.step(is_confirmed(), now);
    const auto previous =
        std::exchange(forecast_, migration::outlook_of(subject(now), options_.assumed));
    forecast_.turn = previous.turn;
    forecast_.next_evacuation = previous.next_evacuation;
    forecast_.numbers_due = stats_deadline();
    plan_shutdown(now);
    machine_.saw_outlook(forecast_, now);
}

/// KubeVirt fixes a migration's policy 2 to 3 s after the request, before the first dirty rate is
/// known. So if escalation is allowed and there is time, the request waits for the rate.
std::optional<SteadyTime> FollowedLauncher::stats_deadline() const {
    if (!load_.has_stats()) {
        return stop_.noticed() + first_stats_timeout;
    }
    const auto duration = duration_with_escalation(forecast_);
    const auto due = stop_.noticed() + dirty_rate_timeout;
    const bool fits = duration && due + *duration + migration::start_margin <= machine_.cancel_at();
    const bool may_escalate = subject_.escalation != migration::Escalation::none && !is_observed();
    return may_escalate && fits && !load_.has_dirty_rate() ? std::optional{due} : std::nullopt;
}

void FollowedLauncher::set_turn(migration::QueueTurn turn, SteadyTime now) {
    const auto is_held = [this] {
        return state() == EvacuationState::held || state() == EvacuationState::moving;
    };
    const bool was_held = is_held();
    forecast_.turn = turn;
    machine_.saw_outlook(forecast_, now);
    // Only the turn shows that the migration fits beside those of the other VMs.
    if (is_observed() && was_held && is_held() && !forecast_.awaits_numbers(now)) {
        verdict_ = "observed only: the stop would be delayed and the VM migrated";
    }
    record_verdict();
}

/// For an observed stop, only the first decision counts.
void FollowedLauncher::record_verdict() {
    if (is_observed() && !verdict_ && (is_over() || state() == EvacuationState::given_up)) {
        verdict_ = "observed only: the stop would not be delayed: " + machine_.reason();
    }
}

bool FollowedLauncher::take_dirty_rate_turn(SteadyTime now) {
    if (is_over() || is_gone() || is_observed() || is_disputed() || machine_.is_running() ||
        state() == EvacuationState::given_up || now < next_rate_at_) {
        return false;
    }
    next_rate_at_ = now + dirty_rate_interval;
    return true;
}

bool FollowedLauncher::take_cancel_turn(SteadyTime now) {
    // A migration also blocks a stop that is released, or undecided for lack of a leader. A stop
    // that virt-scout never meant to hold is left to KubeVirt.
    const bool abandoned =
        state() == EvacuationState::given_up || state() == EvacuationState::suspected ||
        (state() == EvacuationState::released && why() != migration::EvacuationWhy::unwanted);
    // The launcher's timer ends later than assumed if SIGTERM came while no agent was running.
    const bool has_time = now < stop_.began() + forecast_.budget.ends ||
                          forecast_.budget.limit == migration::StopLimit::launcher;
    // Without the pod's grace periods the deadline is a guess, and the migration may have time.
    const bool overdue = (is_confirmed() || stop_.pod() != nullptr) &&
                         now >= machine_.cancel_at() + own_abort_delay && has_time;
    const bool blocks =
        (machine_.is_abortable() && abandoned && overdue && !forecast_.left_to_kubevirt) ||
        machine_.blocks_owner_stop();
    if (is_observed() || !blocks || now < next_cancel_at_) {
        return false;
    }
    next_cancel_at_ = now + cancel_interval;
    return true;
}

std::optional<milliseconds> FollowedLauncher::take_abort() {
    return std::exchange(taken_.abort, machine_.abort_took()) ? std::nullopt : taken_.abort;
}

bool FollowedLauncher::take_change() {
    const bool new_state = std::exchange(taken_.state, state()) != state();
    return std::exchange(taken_.reason, reason()) != reason() || new_state;
}

bool FollowedLauncher::take_deadline_change() {
    return std::exchange(taken_.takeover_at, machine_.takeover_at()) != machine_.takeover_at();
}

migration::HookAnswer FollowedLauncher::answer(SteadyTime now) {
    return is_observed() ? migration::HookAnswer{} : machine_.answer(now);
}

migration::MoveCandidate FollowedLauncher::candidate(SteadyTime now) const {
    if (is_disputed() && contact_ != Contact::responding) {
        return {.wanted = false};  // Its pod is gone, so nobody reports the end of its migration.
    }
    const auto& vmi = machine_.vmi();
    const bool wanted = vmi && vmi->is_to_be_moved() && state() != EvacuationState::given_up;
    const auto duration = duration_with_escalation(forecast_);
    return {.duration = duration.value_or(milliseconds{0}),
            .left = std::chrono::floor<milliseconds>(machine_.cancel_at() - now),
            .wanted = wanted && duration.has_value(),
            .begun = machine_.is_begun(),
            .running = machine_.has_slot(),
            .awaits_slot = machine_.awaits_slot(now),
            .retrying = machine_.is_retrying(now),
            .measured_duration = migration::measured_duration(subject(now), options_.assumed)};
}

EvacuationLine FollowedLauncher::line(const Clock& clock) const {
    using std::chrono::floor;
    auto line = names_;
    line.state = state();
    line.reason = reason();
    line.stop_by = clock.wall() + floor<milliseconds>(machine_.stop_by() - clock.steady());
    line.cancel_in = floor<milliseconds>(machine_.takeover_at() - clock.steady());
    // Without the agent an older hook lapses, and the launcher's own timer starts.
    const auto usable = floor<milliseconds>(machine_.cancel_at() - stop_.began());
    line.cancel_after_loss =
        start_.hook_ends_alone ? usable : stop_.launcher_grace() - (forecast_.budget.ends - usable);
    return line;
}

bool FollowedLauncher::is_final(EvacuationState state) {
    return state == EvacuationState::moved || state == EvacuationState::released;
}

EvacuationState FollowedLauncher::state() const {
    return verdict_ ? EvacuationState::released : machine_.state();
}

migration::EvacuationWhy FollowedLauncher::why() const {
    return is_observed() ? migration::EvacuationWhy::unwanted : machine_.why();
}

}  // namespace scout::agent
