// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "migration/evacuation/evacuation_withdrawal.h"

namespace scout::migration {

/// The state machine for one stopping launcher (docs/design/evacuation.md). It does no I/O and
/// reads no clock.
///
/// Pass in what was observed, then call next() until it returns nothing. Only one command is in
/// flight at a time. answer() may be called at any time.
class Evacuation {
public:
    using Duration = std::chrono::milliseconds;

    Evacuation(EvacuationSettings settings, SteadyTime leader_seen_at);

    /// The node and the VMI must stay the same.
    void use(EvacuationSettings settings, SteadyTime now);
    /// `stop_age` is a lower bound for how long the launcher has been stopping.
    void saw_launcher(const LauncherFacts& launcher, SteadyTime now, Duration stop_age = {});
    /// From a watch or a hook call, so it may be stale.
    void saw_vmi(VmiFacts vmi, SteadyTime now);
    /// The result of read_vmi. None if the VMI does not exist.
    void read_vmi(std::optional<VmiFacts> vmi, SteadyTime now);
    /// All of the VMI's migrations: the result of list_moves if that is in flight, else a watch's.
    void saw_moves(std::vector<MoveFacts> migrations, SteadyTime now);
    /// The node has migrations or no slot. Older KubeVirt versions then delay further evacuations.
    void saw_busy_node(SteadyTime now) { node_busy_at_ = now; }
    void saw_outlook(const Outlook& forecast, SteadyTime now);
    void heard_leader(SteadyTime now);
    void lost_leader() { in_.leader_connected = false; }
    /// The previous agent may have refused virt-handler, so the release must wake it.
    void was_asked_before() { handler_ = Handler::refused; }
    /// The result of a write, or the failure of a read.
    void answered(const EvacuationOrder& sent, StepOutcome outcome, SteadyTime now);

    [[nodiscard]] std::optional<EvacuationOrder> next(SteadyTime now);
    /// When to call next() again if nothing is observed.
    [[nodiscard]] std::optional<SteadyTime> wake(SteadyTime now) const;
    /// The response to virt-handler's node hook.
    [[nodiscard]] HookAnswer answer(SteadyTime now);
    /// Whether the launcher's preStop hook keeps delaying SIGTERM.
    [[nodiscard]] bool holds_sigterm(SteadyTime now) const;
    /// virt-handler does not abort the migration of a deleted VMI, so only the launcher can.
    [[nodiscard]] bool blocks_owner_stop() const {
        return in_.settings.act && in_.is_deleted() && is_abortable();
    }

    [[nodiscard]] EvacuationState state() const;
    [[nodiscard]] bool is_over() const { return is<Migrated, CleaningUp, Released>(); }
    [[nodiscard]] const std::string& reason() const { return reason_.text; }
    [[nodiscard]] EvacuationWhy why() const { return reason_.why; }
    [[nodiscard]] const std::optional<VmiFacts>& vmi() const { return in_.vmi; }

    /// The migration must end by then, to leave time for an abort.
    [[nodiscard]] SteadyTime cancel_at() const { return in_.cancel_at(); }
    /// A guest that has not migrated must begin its shutdown by then.
    [[nodiscard]] SteadyTime stop_by() const { return in_.stop_by(); }
    [[nodiscard]] SteadyTime killed_at() const { return in_.killed_at(); }
    /// stop_by(), or the end of the grace period in post-copy.
    [[nodiscard]] SteadyTime holds_until() const;
    /// When the leader should abort the migration if the agent falls silent.
    [[nodiscard]] SteadyTime takeover_at() const;

    /// A migration exists, or may have been requested.
    [[nodiscard]] bool is_begun() const;
    /// The migration is pending, and neither a back-off nor an obstacle explains that.
    [[nodiscard]] bool awaits_slot(SteadyTime now) const;
    /// A migration has failed or is being replaced, and the next one follows within seconds.
    [[nodiscard]] bool is_retrying(SteadyTime now) const;
    [[nodiscard]] bool has_slot() const { return in_.has_reached(MovePhase::scheduling); }
    [[nodiscard]] bool is_running() const { return in_.has_reached(MovePhase::running); }
    [[nodiscard]] bool is_abortable() const;
    [[nodiscard]] bool is_in_flight(EvacuationStep step) const {
        return sent_ && sent_->step == step;
    }
    /// How long a cancelled migration kept copying. None until it has ended.
    [[nodiscard]] std::optional<Duration> abort_took() const;

private:
    using Command = evacuation::Command;
    using Why = EvacuationWhy;
    struct Reason {
        Why why = Why::going_on;
        std::string text;
    };

    struct Idle {};
    /// Reads the VMI to learn whether its owner stopped it.
    struct Deciding {};
    /// Requests a migration, and waits for it to appear.
    struct Requesting {
        std::optional<SteadyTime> retry_at;  ///< the end of the wait for KubeVirt's own retry
    };
    /// Withdraws KubeVirt's stalled evacuation, and creates a plain migration.
    struct Replacing {
        SteadyTime deadline;
        std::optional<SteadyTime> create_at;  ///< KubeVirt may act on the old mark until then
    };
    struct Migrating {};
    struct Migrated {};
    struct Withdrawing {};
    /// The stop had to be released before the withdrawal was complete.
    struct CleaningUp {};
    struct Released {};
    using State = std::variant<Idle, Deciding, Requesting, Replacing, Migrating, Migrated,
                               Withdrawing, CleaningUp, Released>;

    /// The first migration that the withdrawal deleted.
    struct Abort {
        struct NotCopying {};
        struct Copying {};
        SteadyTime sent_at;
        std::variant<NotCopying, Copying, Duration> progress;  ///< the duration, once it has ended
    };
    /// A refused virt-handler backs off, so the release wakes it.
    enum class Handler : std::uint8_t { unaware, refused, woken };
    struct Attempts {
        unsigned failed = 0;
        unsigned refused = 0;
        unsigned replaced = 0;
        std::string last_failed;
    };
    struct Sent {
        EvacuationStep step;
        SteadyTime at;
    };
    struct Backoff {
        Duration delay{0};
        SteadyTime until{};
    };

    template <class... States>
    [[nodiscard]] bool is() const {
        return (std::holds_alternative<States>(state_) || ...);
    }
    [[nodiscard]] bool is_holding() const {
        return is<Deciding, Requesting, Replacing, Migrating>();
    }
    [[nodiscard]] bool is_abandoned() const { return is<Withdrawing, CleaningUp, Released>(); }
    [[nodiscard]] bool is_request_in_flight() const {
        return sent_ && evacuation::starts_migration(sent_->step);
    }
    [[nodiscard]] bool has_arrived(const VmiFacts& vmi) const;

    // Transitions: evacuation_states.cpp
    void become(State state, Reason reason);
    void become_requesting();
    void become_migrating(const MoveFacts& migration);
    void become_replacing(const char* reason, SteadyTime now);
    void become_withdrawing(Reason reason);
    void release_early(Reason reason);
    void step(SteadyTime now);
    [[nodiscard]] bool step_common(SteadyTime now);
    void step_deciding(SteadyTime now);
    void step_replacing(Replacing state, SteadyTime now);
    void step_requesting();
    void step_migrating(SteadyTime now);
    void step_withdrawing(SteadyTime now);
    void retry(SteadyTime now);
    void replan(SteadyTime now);
    void schedule_retry(SteadyTime now);
    [[nodiscard]] bool is_withdrawn() const;
    [[nodiscard]] bool may_replace(SteadyTime now) const;
    [[nodiscard]] bool has_replacement_failed(SteadyTime now) const;
    [[nodiscard]] bool is_back_off_too_long(SteadyTime now) const;

    // Commands and their results: evacuation_commands.cpp
    [[nodiscard]] Command due(SteadyTime now) const;
    [[nodiscard]] Command due_request(const Requesting& state, SteadyTime now) const;
    [[nodiscard]] Command due_replacement(const Replacing& state, SteadyTime now) const;
    [[nodiscard]] Command due_while_migrating() const;
    [[nodiscard]] Command due_after_release() const;
    void on_result(const EvacuationOrder& sent, bool done, SteadyTime sent_at);
    void on_read_denied(const std::string& kind);
    void on_created(bool done);
    void back_off(SteadyTime now);

    // Reasons to give up: evacuation_reasons.cpp
    static constexpr const char* no_leader = "no aggregator leader is reachable to migrate the VM";
    [[nodiscard]] static std::string in_seconds(std::chrono::nanoseconds time);
    [[nodiscard]] std::optional<Reason> why_give_up(SteadyTime now) const;
    [[nodiscard]] std::optional<Reason> why_ineligible() const;
    [[nodiscard]] std::optional<Reason> why_blocked(SteadyTime now) const;
    [[nodiscard]] std::optional<Reason> why_late(SteadyTime now) const;
    [[nodiscard]] std::optional<Reason> why_queue_is_late(SteadyTime now) const;
    [[nodiscard]] Reason out_of_time(SteadyTime now) const;
    [[nodiscard]] Reason blame_failures(Reason late) const;
    [[nodiscard]] Reason final_reason(SteadyTime now) const;
    [[nodiscard]] std::string waited_for() const;

    evacuation::Inputs in_;
    State state_;
    Reason reason_;
    evacuation::Request request_;
    evacuation::Escalation escalation_;
    evacuation::Withdrawal withdrawal_;
    std::optional<Abort> abort_;
    Handler handler_ = Handler::unaware;
    Attempts attempts_;
    std::optional<Sent> sent_;
    Backoff backoff_;
    std::optional<SteadyTime> denied_since_;   ///< the first read that the API server refused
    std::optional<SteadyTime> blocked_since_;  ///< by an obstacle or a missing virt-handler
    std::optional<SteadyTime> result_due_;     ///< of a migration during which the guest vanished
    SteadyTime node_busy_at_{};
};

}  // namespace scout::migration
