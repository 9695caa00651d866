// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "migration/evacuation/evacuation_types.h"

/// Moving a VM whose launcher was told to stop (design §6; the proposal on node-pressure eviction).
/// Pure: time and facts are passed in, what is to be done comes out. Any thread, one at a time;
/// nothing here fails.
namespace scout::migration {

/// One launcher, from the mark to the end.
///
/// Tell it what is seen, then ask next() until it gives nothing; each order is answered before the
/// next comes. answer() may be asked at any time and costs nothing.
///
/// Container disks make no difference. Where they have containers of their own these end at SIGTERM
/// (KubeVirt's cmd/container-disk-v2alpha/main.c), but the guest's disk is a bind mount that
/// virt-handler keeps until the VM is over (pkg/virt-handler/container-disk/mount.go), and the
/// target's pod has containers of its own: docs/design/evacuation.md.
class Evacuation {
public:
    Evacuation(EvacuationSettings settings, SteadyTime leader_heard);

    /// `marked_ago`: how long it is marked at least, where that is known from elsewhere.
    void saw_launcher(const LauncherFacts& facts, SteadyTime now,
                      std::chrono::milliseconds marked_ago = std::chrono::milliseconds{0});
    /// From a watch or from the payload of a hook call: may lag.
    void saw_vmi(VmiFacts facts, SteadyTime now);
    /// The agent before may have refused virt-handler, so that a release has to be told to it.
    void was_asked_before() noexcept { vetoed_ = true; }
    /// The answer to read_vmi; none: there is no such VMI.
    void read_vmi(std::optional<VmiFacts> facts, SteadyTime now);
    /// All VMIMs of this VMI that there are, from a watch, which may lag, or as the answer to
    /// list_moves.
    void saw_moves(std::vector<MoveFacts> moves, SteadyTime now);
    /// The node has migrations or no slot. Older KubeVirt versions then delay further evacuations.
    void saw_busy_node(SteadyTime now) { node_busy_at_ = now; }
    void saw_outlook(const Outlook& outlook, SteadyTime now);
    /// By whom steps are done; its age counts.
    void heard_leader(SteadyTime now);
    /// Nothing reaches it until it is heard again.
    void lost_leader() noexcept { leader_lost_ = true; }
    /// How an order ended. Of read_vmi and list_moves only that it failed.
    void answered(const EvacuationOrder& order, StepOutcome outcome, SteadyTime now);

    [[nodiscard]] std::optional<EvacuationOrder> next(SteadyTime now);
    /// When next() is to be asked again though nothing was seen; none: never.
    [[nodiscard]] std::optional<SteadyTime> wake(SteadyTime now) const;
    /// To PreVMStop.
    [[nodiscard]] HookAnswer answer(SteadyTime now);
    /// Whether the launcher's preStop hook keeps delaying SIGTERM.
    [[nodiscard]] bool holds_sigterm(SteadyTime now) const noexcept;
    /// Whether a migration blocks the shutdown that the VM's owner asked for. virt-handler does not
    /// abort the migration of a deleted VMI, so only a call to the launcher can.
    [[nodiscard]] bool blocks_owner_stop() const noexcept;

    /// The cluster's rules changed; node and VMI stay.
    void use(EvacuationSettings settings, SteadyTime now);

    [[nodiscard]] EvacuationState state() const noexcept { return state_; }
    [[nodiscard]] bool is_over() const noexcept {
        return state_ == EvacuationState::moved || state_ == EvacuationState::released;
    }
    /// Why it is in this state, for people.
    [[nodiscard]] const std::string& reason() const noexcept { return reason_; }
    [[nodiscard]] EvacuationWhy why() const noexcept { return why_; }
    /// Until when its guest must have begun to stop, if it is not moved.
    [[nodiscard]] SteadyTime stop_by() const noexcept;
    /// The latest end of the hold: stop_by(), or the end of the grace period in post-copy.
    [[nodiscard]] SteadyTime holds_until() const noexcept;
    /// Until when a move of it must have ended: later there is no time left to abort it.
    [[nodiscard]] SteadyTime cancel_at() const noexcept;
    /// When the leader should abort the migration if the agent falls silent. That is cancel_at(),
    /// except after the switch and in post-copy, where nothing is aborted.
    [[nodiscard]] SteadyTime takeover_at() const noexcept;
    /// As it was seen last; none: not yet.
    [[nodiscard]] const std::optional<VmiFacts>& vmi() const noexcept { return vmi_; }
    /// A move was asked for, or is under way: what it needs of KubeVirt is taken.
    [[nodiscard]] bool is_begun() const noexcept;
    /// Its migration is pending, and neither a back-off nor an obstacle explains that.
    [[nodiscard]] bool awaits_slot(SteadyTime now) const noexcept;
    /// A migration has failed or is being replaced, and the next one follows within seconds.
    [[nodiscard]] bool is_retrying(SteadyTime now) const noexcept;
    /// Its migration counts against KubeVirt's limits.
    [[nodiscard]] bool has_slot() const noexcept;
    /// The guest's memory is being copied.
    [[nodiscard]] bool is_running() const noexcept;
    /// How long its migration ran on after it was cancelled, until the launcher said that none
    /// runs; none: it was not, or has not ended.
    [[nodiscard]] std::optional<std::chrono::milliseconds> abort_took() const noexcept {
        return abort_took_;
    }

private:
    void judge(SteadyTime now);
    void decide(SteadyTime now);
    void follow(SteadyTime now);
    void follow_move(SteadyTime now);
    void follow_abort(SteadyTime now);
    void note_abort(bool was_migrating, SteadyTime now);
    void note_stall(SteadyTime now);
    void note_obstacle(SteadyTime now);
    [[nodiscard]] bool has_succeeded() const;
    [[nodiscard]] bool awaits_migration_result(SteadyTime now) const;
    [[nodiscard]] bool is_of_here(const VmiFacts& facts) const noexcept;
    [[nodiscard]] bool is_over(SteadyTime now);
    [[nodiscard]] bool runs_into_the_reserve(SteadyTime now) const noexcept;
    [[nodiscard]] bool is_leaderless(SteadyTime now) const noexcept;
    [[nodiscard]] bool is_last_question(SteadyTime now) const noexcept;
    [[nodiscard]] bool is_unheard(SteadyTime now) const;
    [[nodiscard]] bool mark_stays() const noexcept;
    [[nodiscard]] bool is_known(const std::string& move) const;
    [[nodiscard]] bool was_deleted(const std::string& move) const;
    void note_deleted(const std::string& move);
    void note_late_mark(bool seen, SteadyTime now) noexcept;
    [[nodiscard]] bool is_left_alone(const MoveFacts& move) const noexcept;
    [[nodiscard]] const MoveFacts* in_the_way() const;
    [[nodiscard]] std::optional<EvacuationOrder> removal() const;
    [[nodiscard]] bool is_taken_back() const;
    [[nodiscard]] bool is_requesting() const noexcept;
    [[nodiscard]] bool may_be_requested() const noexcept;
    /// A reason; empty: there is none.
    struct Reason {
        EvacuationWhy why = EvacuationWhy::going_on;
        std::string text;
    };
    [[nodiscard]] Reason why_no_move() const;
    [[nodiscard]] Reason why_in_vain(SteadyTime now) const;
    [[nodiscard]] Reason out_of_time(SteadyTime now) const;
    [[nodiscard]] Reason blame_failures(Reason late) const;
    [[nodiscard]] std::string waited_for() const;
    [[nodiscard]] Reason why_too_late(SteadyTime now) const;
    [[nodiscard]] Reason closing(SteadyTime now) const;
    [[nodiscard]] std::optional<std::chrono::milliseconds> planned(SteadyTime now) const;
    [[nodiscard]] bool fits(SteadyTime now) const noexcept;
    [[nodiscard]] bool may_escalate() const;
    [[nodiscard]] bool begins_too_late(SteadyTime now) const;
    [[nodiscard]] bool waits_too_long(SteadyTime now) const;
    [[nodiscard]] bool may_replace(SteadyTime now) const;
    void replace(SteadyTime now, const char* reason);
    [[nodiscard]] bool has_replacing_failed(SteadyTime now) const;
    void end_replacing();
    [[nodiscard]] std::optional<EvacuationOrder> replacement(SteadyTime now) const;
    [[nodiscard]] bool is_replacing() const noexcept { return replaced_by_.has_value(); }
    [[nodiscard]] const MoveFacts* to_follow() const;
    void plan_escalation(SteadyTime now);
    [[nodiscard]] std::optional<EvacuationOrder> escalation() const;
    void enter(EvacuationState state, Reason reason);
    void give_up(Reason reason);
    void take_failure(SteadyTime now);
    void take_no_answer(const EvacuationOrder& order);
    void take_unreadable(EvacuationStep step);
    void take_move(bool made);
    void take_removal(const EvacuationOrder& order);
    void take_outcome(const EvacuationOrder& order, StepOutcome outcome);
    void try_later(SteadyTime now);
    [[nodiscard]] bool may_be_read_later(const EvacuationOrder& order, SteadyTime now);

    [[nodiscard]] std::optional<EvacuationOrder> due(SteadyTime now) const;
    [[nodiscard]] std::optional<EvacuationOrder> request(SteadyTime now) const;
    [[nodiscard]] std::optional<EvacuationOrder> taking_back() const;
    [[nodiscard]] std::optional<EvacuationOrder> left_behind() const;
    [[nodiscard]] SteadyTime ends_at() const noexcept;
    [[nodiscard]] bool is_marked_by_kubevirt() const noexcept;
    [[nodiscard]] const MoveFacts* unfinished() const noexcept;

    EvacuationSettings settings_;
    EvacuationState state_ = EvacuationState::idle;
    std::string reason_;
    EvacuationWhy why_ = EvacuationWhy::going_on;

    LauncherFacts launcher_;
    SteadyTime marked_at_{};
    std::optional<VmiFacts> vmi_;
    bool vmi_gone_ = false;
    bool read_live_ = false;    ///< since the mark
    bool read_failed_ = false;  ///< the last read was not answered
    std::vector<MoveFacts> moves_;
    bool moves_known_ = false;
    Outlook outlook_;
    SteadyTime leader_heard_;
    bool leader_lost_ = false;

    bool stamp_useless_ = false;
    bool would_be_marked_ = false;  ///< a dry run said so just now
    bool eviction_useless_ = false;
    bool requested_ = false;                   ///< a move, and it was accepted
    bool ours_ = false;                        ///< by a VMIM of ours
    bool perhaps_requested_ = false;           ///< one, and its answer was lost
    unsigned marks_unanswered_ = 0;            ///< that may be set yet
    unsigned refusals_ = 0;                    ///< of one
    std::optional<SteadyTime> refused_since_;  ///< to be read
    std::string followed_;                     ///< name of the migration under way
    unsigned failures_ = 0;
    std::string last_failed_;               ///< name of the last migration that failed
    std::optional<SteadyTime> retry_at_;    ///< when to stop waiting for KubeVirt's own retry
    std::optional<SteadyTime> result_due_;  ///< of a migration during which the guest disappeared
    std::optional<SteadyTime> blocked_since_;  ///< of an obstacle or a missing virt-handler

    bool replaced_ = false;  ///< a migration that would wait too long, by one of ours
    std::optional<SteadyTime> replaced_by_;  ///< that must be there then; none: nothing is replaced

    bool escalation_due_ = false;
    bool escalated_ = false;           ///< its policy is there
    bool escalation_useless_ = false;  ///< refused, or failed with it

    bool mark_cancelled_ = false;
    bool cancel_refused_ = false;          ///< so the mark is still set
    std::vector<std::string> taken_back_;  ///< names of migrations
    SteadyTime marks_land_by_{};
    bool listed_again_ = false;  ///< nothing new was found then
    bool cut_short_ = false;     ///< released before all was taken back
    bool vetoed_ = false;
    bool touched_ = false;

    SteadyTime ordered_at_{};                 ///< the order in flight, or the last one
    std::optional<SteadyTime> cancelled_at_;  ///< the order that ended its migration
    bool cancelled_running_ = false;          ///< which was copying then
    std::optional<std::chrono::milliseconds> abort_took_;

    std::optional<EvacuationOrder> in_flight_;
    SteadyTime not_before_{};
    std::chrono::milliseconds pause_{0};
    SteadyTime node_busy_at_{};
};

}  // namespace scout::migration
