// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/state/messages.h"
#include "base/clock.h"
#include "launcher/domain_json.h"
#include "launcher/launcher_table.h"
#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/policy/copy_speed.h"

namespace scout::agent {

/// What a launcher says to its evacuation.
[[nodiscard]] migration::LauncherFacts launcher_facts(const launcher::Domain& domain) noexcept;

/// Whether a guest runs in this launcher and has not been asked to shut down. The target of a
/// migration does not count before the guest arrives.
[[nodiscard]] bool can_be_evacuated(const launcher::Domain& domain) noexcept;

/// Whether the launcher got SIGTERM while it had a guest. Nothing holds a stop in mode observe, so
/// the guest is usually shutting down by the time the agent polls.
[[nodiscard]] bool was_signalled(const launcher::Domain& domain) noexcept;

/// One launcher that was told to stop: its evacuation, and what else is known of it. Loop thread;
/// time is passed in.
class FollowedLauncher {
public:
    struct Made {
        migration::EvacuationSettings settings;  ///< all but the VMI's UID
        migration::MoveAssumptions assumed;
        SteadyTime leader_heard;
        bool leader_lost = false;  ///< nothing reaches it now
        SteadyTime marked_at;      ///< at the latest
        bool observed = false;     ///< nothing is held or asked for; what would be is told
        migration::Escalation escalation = migration::Escalation::none;
        std::optional<SteadyTime> node_ends = {};  ///< as node_ends()
        bool handler_stops = false;                ///< likewise
        bool asked_before = false;    ///< of it, perhaps, when this agent was not there yet
        bool prestop = false;         ///< its preStop hook runs, and it has not got SIGTERM
        bool cancel_unknown = false;  ///< as EvacuationRules::cancel_unknown
        /// The pod's grace periods as the leader listed them before the stop.
        std::optional<ToldPod> listed_pod = {};
    };

    /// `domain` is told to stop.
    FollowedLauncher(std::string pod_uid, const launcher::Domain& domain, const Made& made,
                     SteadyTime now);

    /// The launcher's last answer; null if it is gone or has no domain any more. `responding` is
    /// false if the latest poll has failed.
    void saw(const launcher::Domain* domain, bool responding, SteadyTime now);
    /// Whether its preStop hook runs. Call it before saw().
    void saw_stop_hook(bool running, SteadyTime now);
    /// A dirty rate counts only if it was measured after the first statistics were read.
    void measured(const launcher::DomainStats& stats, SteadyTime now);
    /// Whether to start a dirty-rate measurement now. libvirt reports the rate by itself while a
    /// migration runs.
    [[nodiscard]] bool take_dirty_rate_turn(SteadyTime now);
    /// Whether to tell the launcher now to abort its migration, because it blocks an owner's stop
    /// or has outlasted its deadline. This needs no leader.
    [[nodiscard]] bool take_cancel_turn(SteadyTime now);
    /// What virt-handler or the leader's watches know, which may lag.
    void saw_vmi(migration::VmiFacts facts, SteadyTime now);
    void take(const EvacuationFacts& facts, const Clock& clock);
    void answered(const migration::EvacuationOrder& order, EvacuationResult result, SteadyTime now);
    /// Thinks anew of its budget and how long a move takes.
    void look_ahead(SteadyTime now);
    /// Whatever stops it, the node's pods are killed then; none: they are not. Counts from the next
    /// look_ahead() on.
    void node_ends(std::optional<SteadyTime> at, bool handler_stops) {
        node_ends_ = at;
        handler_stops_ = handler_stops;
    }
    /// `now_due`: the grace period of a pod that the kubelet stops now, by the agent's own
    /// measurement. `soft`: that of a soft eviction. Either may be unknown.
    void kubelet_gives(std::optional<std::chrono::seconds> now_due,
                       std::optional<std::chrono::seconds> soft, SteadyTime now);
    /// Its pod's terminationGracePeriodSeconds, or what KubeVirt would set.
    [[nodiscard]] std::chrono::seconds pod_grace() const noexcept;
    /// The periods that apply to this stop, for the next agent.
    [[nodiscard]] ToldPod grace_periods(SteadyTime now) const;
    /// The slowest abort that was seen on this node, from the next look_ahead() on.
    void set_slowest_abort(std::chrono::milliseconds slowest) noexcept { slowest_abort_ = slowest; }
    /// How long aborting its migration took; once, after it ended.
    [[nodiscard]] std::optional<std::chrono::milliseconds> take_abort();
    void set_turn(migration::QueueTurn turn, SteadyTime now);
    [[nodiscard]] migration::MoveCandidate candidate(SteadyTime now) const;
    void use(const Made& made, SteadyTime now);

    [[nodiscard]] std::optional<migration::EvacuationOrder> next(SteadyTime now);
    [[nodiscard]] migration::HookAnswer answer(SteadyTime now);
    /// True once after each change of state or reason.
    [[nodiscard]] bool take_change();
    /// True once after each change of the time at which its migration is cancelled.
    [[nodiscard]] bool take_deadline_change();
    [[nodiscard]] EvacuationLine line(const Clock& clock) const;

    [[nodiscard]] const std::string& vmi_uid() const noexcept { return vmi_uid_; }
    [[nodiscard]] migration::Evacuation& machine() noexcept { return machine_; }
    [[nodiscard]] const migration::Evacuation& machine() const noexcept { return machine_; }
    [[nodiscard]] bool is_observed() const noexcept { return observed_; }
    [[nodiscard]] bool is_gone() const noexcept { return gone_; }
    /// Nothing will change any more, whatever is seen.
    [[nodiscard]] bool is_over() const noexcept { return machine_.is_over() || !verdict_.empty(); }
    [[nodiscard]] migration::EvacuationState state() const noexcept;
    [[nodiscard]] std::string reason() const;
    [[nodiscard]] migration::EvacuationWhy why() const noexcept {
        return observed_ ? migration::EvacuationWhy::unwanted : machine_.why();
    }
    /// The same, at the last take_change().
    [[nodiscard]] bool was_over() const noexcept { return seen_over_; }
    /// The VMI was told by the leader, so what virt-handler says of it is older.
    [[nodiscard]] bool is_told() const noexcept { return vmi_told_; }
    /// The leader knows no such launcher on this node. Any pod can imitate a launcher's socket.
    [[nodiscard]] bool is_unproven() const noexcept { return unproven_ && !vmi_told_; }

    SteadyTime measure_at{};  ///< its launcher is asked for numbers then

private:
    /// The leader reports the pod's grace periods before it answers any order.
    [[nodiscard]] bool has_leader_facts() const noexcept { return pod_ || vmi_told_; }
    [[nodiscard]] const std::optional<ToldPod>& known_pod() const noexcept {
        return pod_ ? pod_ : listed_pod_;
    }
    [[nodiscard]] bool has_pod_ended() const noexcept;
    [[nodiscard]] migration::MoveSubject subject(SteadyTime now) const;
    [[nodiscard]] migration::StopTimes times(SteadyTime now) const;
    [[nodiscard]] std::optional<std::chrono::seconds> kubelet_grace(SteadyTime now) const;
    [[nodiscard]] std::chrono::seconds stock_pod_grace() const noexcept;
    [[nodiscard]] std::chrono::seconds launcher_grace() const noexcept;
    [[nodiscard]] std::optional<SteadyTime> numbers_due() const;
    [[nodiscard]] migration::CopiedDisks disks() const;
    void take_moves(std::vector<migration::MoveFacts> moves, bool live, SteadyTime now);
    void use_domain(const launcher::Domain* domain, SteadyTime now);
    void keep(const launcher::Domain& domain);
    void settle();

    std::string pod_uid_;
    std::string space_;
    std::string vmi_;
    std::string vmi_uid_;
    SteadyTime marked_at_;
    SteadyTime followed_since_;
    bool observed_ = false;
    std::string verdict_;  ///< what would have been done; while observed, once it is known
    migration::MoveAssumptions assumed_;
    migration::Escalation escalation_;
    migration::Evacuation machine_;

    std::uint64_t memory_kib_ = 0;
    bool huge_pages_ = false;
    bool emulated_ = false;
    bool tied_ = true;
    bool escalated_ = false;
    std::chrono::milliseconds slowest_abort_{0};
    bool abort_taken_ = false;
    bool abortable_ = false;  ///< its launcher is migrating, and not in post-copy
    std::optional<std::chrono::seconds> domain_grace_;
    std::optional<std::chrono::seconds> likely_grace_;    ///< by the thresholds that are passed
    std::optional<std::chrono::seconds> eviction_grace_;  ///< if an Event proves an eviction
    migration::KubeletStop kubelet_stop_ = migration::KubeletStop::unknown;
    bool prestop_ = false;  ///< its preStop hook delays SIGTERM
    bool signalled_ = false;
    std::chrono::seconds signal_delay_{0};  ///< how long the hook has delayed SIGTERM
    std::optional<SteadyTime> node_ends_;
    bool handler_stops_ = false;
    bool gone_ = false;
    bool responding_ = true;
    std::optional<launcher::DomainStats> stats_;
    migration::CopySpeed copy_speed_;
    migration::WriteRate write_rate_;
    std::optional<std::uint64_t> dirty_mib_s_;
    std::optional<std::uint64_t> stale_rate_start_;  ///< the measurement from before the stop
    SteadyTime next_rate_at_{};
    SteadyTime next_cancel_at_{};
    bool unproven_ = false;
    std::optional<std::chrono::seconds> vmi_grace_;
    bool vmi_told_ = false;
    bool liveness_kill_ = false;  ///< its leader read so
    std::optional<ToldPod> pod_;
    std::optional<ToldPod> listed_pod_;
    /// Added to KubeVirt's default grace periods for a stop that began under the previous agent,
    /// until the leader reports the pod's own. The defaults may have run out long before those do.
    std::chrono::seconds grace_allowance_{0};
    bool deleted_first_ = false;  ///< its pod by the API, before or as it was told to stop
    migration::MigrationSettings numbers_;
    std::optional<std::chrono::milliseconds> downtime_;
    migration::CopiedDisks disks_;  ///< as its leader tells
    std::optional<SteadyTime> running_since_;
    std::optional<SteadyTime> next_evacuation_;  ///< KubeVirt begins none before
    migration::Outlook outlook_;

    bool listing_ = false;             ///< list_moves is under way
    std::vector<std::string> listed_;  ///< migrations of the last live list that were under way
    SteadyTime listed_at_{};

    migration::EvacuationState seen_state_{};
    std::string seen_reason_;
    bool seen_over_ = false;
    SteadyTime seen_cancel_at_{};
};

}  // namespace scout::agent
