// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/evacuation/guest_load.h"
#include "agent/evacuation/launcher_stop.h"
#include "migration/evacuation/evacuation.h"

namespace scout::agent {

/// Whether a guest runs in this launcher and has not been asked to shut down. The target of a
/// migration does not count before the guest arrives.
[[nodiscard]] bool can_be_evacuated(const launcher::Domain& domain) noexcept;

/// Whether the launcher got SIGTERM while it had a guest. Nothing holds a stop in mode observe, so
/// the guest is usually shutting down by the time the agent polls.
[[nodiscard]] bool was_signalled(const launcher::Domain& domain) noexcept;

/// Feeds the state machine of one stopping launcher with reports and forecasts. Loop thread only.
class FollowedLauncher {
public:
    struct Options {
        migration::EvacuationSettings settings;  ///< without the VMI's UID
        migration::MoveAssumptions assumed;
        migration::Escalation escalation = migration::Escalation::none;
        bool cancel_unknown = false;  ///< as in EvacuationRules
        std::optional<SteadyTime> leader_lost_at;
        std::optional<SteadyTime> node_ends;
        bool handler_stops = false;
        bool whole_grace = false;  ///< these two as in EvacuationRules
        bool no_plugin = false;
    };

    FollowedLauncher(std::string pod_uid, const launcher::Domain& domain,
                     const LauncherStop::Start& start, const Options& options, SteadyTime now);

    void configure(const Options& options, SteadyTime now);
    /// `domain` is the last known one, or null if it is gone. Call stop().on_hook() first.
    void on_poll(const launcher::Domain* domain, bool responding, SteadyTime now);
    void on_stats(const launcher::DomainStats& stats, SteadyTime now) {
        load_.on_stats(stats, now);
    }
    void on_vmi(migration::VmiFacts vmi, SteadyTime now);
    void on_report(const EvacuationFacts& report, const Clock& clock);
    void on_result(const migration::EvacuationOrder& command, EvacuationResult result,
                   SteadyTime now);
    /// These two take effect at the next update_forecast().
    void on_node_shutdown(std::optional<SteadyTime> ends, bool handler_stops);
    void set_slowest_abort(std::chrono::milliseconds slowest) { subject_.abort.seen = slowest; }
    void update_forecast(SteadyTime now);
    void set_turn(migration::QueueTurn turn, SteadyTime now);

    /// Whether to start a dirty-rate measurement now. A running migration reports its own rate.
    [[nodiscard]] bool take_dirty_rate_turn(SteadyTime now);
    /// Whether to have the launcher abort a migration that blocks a shutdown. This needs no leader.
    [[nodiscard]] bool take_cancel_turn(SteadyTime now);
    /// Each of these three reports a change once.
    [[nodiscard]] std::optional<std::chrono::milliseconds> take_abort();
    [[nodiscard]] bool take_change();
    [[nodiscard]] bool take_deadline_change();

    [[nodiscard]] migration::HookAnswer answer(SteadyTime now);
    [[nodiscard]] migration::MoveCandidate candidate(SteadyTime now) const;
    /// When the abort is due if everything that is still unknown turns out badly.
    [[nodiscard]] SteadyTime earliest_cancel_at(SteadyTime now) const;
    [[nodiscard]] EvacuationLine line(const Clock& clock) const;
    [[nodiscard]] const std::string& vmi_uid() const { return names_.vmi_uid; }
    [[nodiscard]] const LauncherStop& stop() const { return stop_; }
    [[nodiscard]] LauncherStop& stop() { return stop_; }
    [[nodiscard]] migration::Evacuation& machine() { return machine_; }
    [[nodiscard]] const migration::Evacuation& machine() const { return machine_; }
    [[nodiscard]] migration::EvacuationState state() const;
    [[nodiscard]] std::string reason() const { return verdict_.value_or(machine_.reason()); }
    [[nodiscard]] migration::EvacuationWhy why() const;
    [[nodiscard]] bool is_over() const { return is_final(state()); }
    /// As of the last take_change().
    [[nodiscard]] bool was_over() const { return is_final(taken_.state); }
    [[nodiscard]] bool is_observed() const { return stop_.is_observed(); }
    [[nodiscard]] bool is_gone() const { return contact_ == Contact::gone; }
    [[nodiscard]] bool is_confirmed() const { return identity_ == Identity::confirmed; }
    [[nodiscard]] bool is_disputed() const { return identity_ == Identity::disputed; }

    SteadyTime measure_at{};  ///< when to read the launcher's statistics next

private:
    enum class Contact : std::uint8_t { responding, silent, gone };
    /// Any pod can imitate a launcher's socket, so the leader confirms or disputes its VMI.
    enum class Identity : std::uint8_t { claimed, disputed, confirmed };
    struct Taken {
        migration::EvacuationState state{};
        std::string reason;
        SteadyTime takeover_at{};
        std::optional<std::chrono::milliseconds> abort;
    };

    [[nodiscard]] static bool is_final(migration::EvacuationState state);
    [[nodiscard]] bool has_pod_ended() const;
    [[nodiscard]] bool is_watch_behind(const std::vector<migration::MoveFacts>& watched,
                                       SteadyTime now) const;
    [[nodiscard]] migration::MoveSubject subject(SteadyTime now) const;
    [[nodiscard]] std::optional<SteadyTime> stats_deadline() const;
    [[nodiscard]] bool keeps_whole_grace() const;
    [[nodiscard]] std::chrono::seconds reserve() const;
    void plan_shutdown(SteadyTime now);
    void store_domain(const launcher::Domain& domain);
    void pass_domain(const launcher::Domain* domain, SteadyTime now);
    void pass_migrations(std::vector<migration::MoveFacts> migrations, SteadyTime now);
    void record_verdict();

    EvacuationLine names_;
    LauncherStop::Start start_;
    LauncherStop stop_;
    migration::Evacuation machine_;
    Contact contact_ = Contact::responding;
    Identity identity_ = Identity::claimed;
    std::optional<std::string> verdict_;  ///< ends an observed stop: what mode act would have done
    GuestLoad load_;
    Options options_;
    std::optional<std::chrono::seconds> own_reserve_;  ///< from the VMI's annotation
    bool has_older_copy_ = false;     ///< a migration from before the stop is copying
    migration::MoveSubject subject_;  ///< the forecast's inputs, without the stop and the load
    migration::Outlook forecast_;
    std::vector<migration::MoveFacts> listed_;
    SteadyTime listed_at_{};
    SteadyTime next_rate_at_{};
    SteadyTime next_cancel_at_{};
    Taken taken_;
};

}  // namespace scout::agent
