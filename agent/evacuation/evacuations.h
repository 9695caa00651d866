// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/evacuation/evacuation_metrics.h"
#include "agent/evacuation/evacuation_orders.h"
#include "agent/evacuation/followed_launcher.h"
#include "agent/evacuation/handover.h"
#include "agent/evacuation/mark_times.h"
#include "agent/evacuation/power_buttons.h"
#include "agent/evacuation/stop_hook_times.h"
#include "agent/state/messages.h"
#include "base/clock.h"
#include "launcher/launcher_table.h"
#include "migration/evacuation/abort_time.h"
#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/pressure/eviction_order.h"

namespace scout::agent {

/// What virt-handler asks before it stops a guest.
struct StopQuestion {
    migration::VmiFacts vmi;        ///< as its cache has it; the strategy is the VMI's own
    bool strategy_set = false;      ///< the VMI has one
    std::vector<std::string> pods;  ///< UIDs of its launchers, on any node
};

/// The evacuations of this node: one for each launcher that was told to stop (decisions 0013,
/// 0014). Told what launchers, leader and virt-handler say, it answers virt-handler and has
/// messages for the leader. Nothing here waits, and nothing is kept that a restart would lose: all
/// of it follows from what is told again, but for the times of the marks, and how long aborts took
/// on this node, which is learnt anew.
///
/// Until a leader has told the rules, in any mode but `act`, and without a leader for the time of
/// its patience, nothing is held. Loop thread; clock and metrics must outlive it.
class Evacuations {
public:
    struct Options {
        std::string node;
        migration::MoveAssumptions assumed;
        /// What the kubelet gives a pod that is told to stop now, of which the pod's own time is
        /// given; none: it is not known to be about to stop any, or that is not known.
        std::function<std::optional<std::chrono::seconds>(std::chrono::seconds)> kubelet_grace = {};
        /// The same for a soft eviction, whether or not one is due.
        std::function<std::optional<std::chrono::seconds>(std::chrono::seconds)> soft_grace = {};
        /// Whether the node is past a hard memory threshold.
        std::function<bool()> is_out_of_memory = {};
        /// virt-handler may ask; else a guest is asked to shut down at the mark, and to act is too
        /// late.
        bool hook = true;
    };
    /// `changed` is called when turn() is due though wake() did not say so.
    Evacuations(Options options, const Clock& clock, EvacuationMetrics& metrics,
                std::function<void()> changed);

    /// Looks at the launchers, thinks anew, and gives orders.
    void turn(const launcher::LauncherTable& launchers);
    /// When turn() is to be called though nothing was told; SteadyTime::max(): never.
    [[nodiscard]] SteadyTime wake() const;
    /// Pods whose launchers are to be asked for numbers now; each once, until some time later.
    [[nodiscard]] std::vector<std::string> to_measure();
    void measured(const std::string& pod_uid, const launcher::DomainStats& stats);
    /// Whether to start a dirty-rate measurement now. True once for each.
    [[nodiscard]] bool take_dirty_rate_turn(std::string_view pod_uid);
    /// Pods whose launchers must abort their migration now, because it blocks a shutdown.
    [[nodiscard]] std::vector<std::string> to_cancel();
    /// Pods whose guest's power button must be pressed now. Call it after turn().
    [[nodiscard]] std::vector<std::string> to_shut_down(const launcher::LauncherTable& launchers);
    /// Pods whose preStop hook runs or has just ended. They must be polled to see SIGTERM early.
    [[nodiscard]] std::vector<std::string> to_poll() const;

    /// The preStop hooks that run now. A hook starts an evacuation as SIGTERM does. Call turn()
    /// next.
    void saw_stop_hooks(RunningStopHooks hooks);
    /// Whether this pod's preStop hook keeps waiting. Call it after turn().
    [[nodiscard]] bool holds_stop_hook(const std::string& pod_uid,
                                       const launcher::LauncherTable& launchers) const;
    /// How long a hook that is held may wait for the agent's next line.
    [[nodiscard]] std::chrono::seconds stop_hook_lease(const std::string& pod_uid) const;
    /// The next line for this pod's hook. Call it after turn(), and before any command is sent.
    [[nodiscard]] StopHookReply stop_hook_reply(const std::string& pod_uid,
                                                const launcher::LauncherTable& launchers) const;

    /// What the agent before kept of marks(). Launchers that are found to be marked in the first
    /// seconds from now on, and are not in it, were marked while no agent was there: no earlier
    /// than when the one before was alive, nor than virt-handler would have waited for one.
    void remember(KeptMarks kept);
    /// Call it at least every 3 s, and before anything else after a wake-up. After a longer gap the
    /// agent was paused, and the marks that it finds next may be as old as the gap.
    void note_running();
    /// Since when launchers are told to stop.
    [[nodiscard]] const MarkTimes& marks() const noexcept { return marks_; }
    /// Another number for each change of marks().
    [[nodiscard]] std::uint64_t marks_revision() const noexcept { return marks_revision_; }

    /// What to answer virt-handler; none: the launchers of launchers_of() must have been asked
    /// just now, else nobody knows.
    [[nodiscard]] std::optional<migration::HookAnswer> answer(
        const StopQuestion& question, const launcher::LauncherTable& launchers);
    /// The same where no launcher has said that it was told to stop, asked from then on. One that
    /// has not answered may have been: under load, when launchers are told to stop, they need their
    /// time, and a stop that passed is never taken back. It is held for silent_limit from the first
    /// such question on.
    [[nodiscard]] migration::HookAnswer answer_unheard(const StopQuestion& question,
                                                       const launcher::LauncherTable& launchers,
                                                       SteadyTime asked);
    static constexpr std::chrono::seconds silent_limit{3};
    /// Those that virt-handler names; where none of them is here, those that call themselves so.
    [[nodiscard]] static std::vector<std::string> launchers_of(
        const StopQuestion& question, const launcher::LauncherTable& launchers);

    /// Anything was heard from the leader.
    void heard_leader();
    /// The stream to it ended.
    void lost_leader();
    /// What the next agent needs to hold stops. None unless the mode is act.
    [[nodiscard]] std::optional<Handover> handover() const;
    /// Continues with the previous agent's rules, as if this agent had lost the leader.
    void take(const Handover& handover);
    /// Whether virt-handler is answered on this node; the leader is told.
    void set_hook_served(bool served);
    void take(const EvacuationRules& rules);
    void take(const EvacuationFacts& facts);
    void take(EvacuationResult result);
    /// The node's launcher pods, which the leader lists before any of them is stopped.
    void take(migration::PodStandings pods) { listed_pods_ = std::move(pods); }
    /// What to tell it next.
    [[nodiscard]] std::optional<Message> next();
    [[nodiscard]] bool has_next() const;

    [[nodiscard]] const std::optional<EvacuationRules>& rules() const noexcept { return rules_; }
    /// Whatever stops a launcher, it has no more time than the node's pods have. None: nobody
    /// waits for them, and virt-handler ends when they do. `handler_stops`:
    /// migration::handler_stops_with_vms().
    void node_shuts_down(std::optional<std::chrono::seconds> pods_get, bool handler_stops = false);
    /// It does not shut down any more.
    void node_stays() {
        handler_stops_ = false;
        node_ends_.reset();
        tell_node_ends();
    }
    /// What is done with launchers that are told to stop, for people.
    [[nodiscard]] std::string text() const;
    [[nodiscard]] const std::map<std::string, FollowedLauncher, std::less<>>& followed()
        const noexcept {
        return followed_;
    }

private:
    /// Null: the launcher is gone, or has none.
    [[nodiscard]] static const launcher::Domain* domain_of(const launcher::LauncherTable& launchers,
                                                           std::string_view pod_uid);
    [[nodiscard]] bool is_mode(EvacuationMode mode) const noexcept;
    [[nodiscard]] FollowedLauncher::Options launcher_options(SteadyTime now) const;
    [[nodiscard]] FollowedLauncher* find(std::string_view vmi_uid);
    [[nodiscard]] FollowedLauncher* asked_about(const StopQuestion& question,
                                                const launcher::LauncherTable& launchers,
                                                SteadyTime now);
    FollowedLauncher* adopt(const std::string& pod_uid, const launcher::Launcher& launcher,
                            SteadyTime now);
    [[nodiscard]] SteadyTime marked_at(const std::string& pod_uid,
                                       const launcher::Launcher& launcher, SteadyTime now);
    [[nodiscard]] std::optional<ToldPod> listed_pod(const std::string& pod_uid) const;
    [[nodiscard]] std::optional<SteadyTime> shutdown_deadline(const std::string& pod_uid,
                                                              const launcher::Domain& domain) const;
    void tell_node_ends();
    void note_marks(const launcher::LauncherTable& launchers, SteadyTime now);
    void forget_abandoned_stops(const launcher::LauncherTable& launchers);
    void follow(const launcher::LauncherTable& launchers, SteadyTime now);
    void expire(SteadyTime now);
    void learn_aborts(SteadyTime now);
    void unanswered(const EvacuationOrders::Open& open, SteadyTime now);
    void think(FollowedLauncher& launcher, SteadyTime now) const;
    void look_ahead(SteadyTime now);
    void give_orders(SteadyTime now);
    void note(const std::string& pod_uid, FollowedLauncher& launcher);
    void note_all();
    [[nodiscard]] EvacuationsMessage lines() const;

    Options options_;
    const Clock& clock_;
    EvacuationMetrics& metrics_;
    std::function<void()> changed_;

    SteadyTime begun_;  ///< this agent
    std::optional<EvacuationRules> rules_;
    unsigned slots_;
    std::map<std::string, FollowedLauncher, std::less<>> followed_;  ///< by pod UID
    std::set<std::string, std::less<>> disowned_;  ///< pods that spoke for VMIs of others
    EvacuationOrders orders_;
    migration::AbortTimes aborts_;
    SteadyTime last_turn_;
    SteadyTime interrupted_at_;  ///< when the agent last had no leader, or woke from a pause
    std::optional<migration::PodStandings> listed_pods_;  ///< none: no leader has listed them
    std::map<std::string, ToldPod> inherited_pods_;       ///< from the previous agent
    PowerButtons power_buttons_;
    std::size_t stopping_guests_ = 0;  ///< as of the last turn
    RunningStopHooks stop_hooks_;
    MarkTimes hook_seen_at_;  ///< when each pod's preStop hook was last seen running
    MarkTimes marks_;
    std::uint64_t marks_revision_ = 0;
    std::optional<SteadyTime> running_at_;    ///< the last note_running()
    std::optional<SteadyTime> unseen_since_;  ///< until all launchers are found
    SteadyTime all_found_at_{};               ///< then they are

    std::map<std::string, SteadyTime, std::less<>> silent_;  ///< VMIs, first asked about in vain
    std::optional<SteadyTime> heard_;
    std::optional<SteadyTime> node_ends_;  ///< pods are killed then, for the node shuts down
    bool handler_stops_ = false;           ///< virt-handler does, for that reason
    bool hook_served_ = false;
    bool there_ = false;            ///< the leader was heard on the stream that is open
    bool members_changed_ = false;  ///< and not told
    bool lines_changed_ = false;
    SteadyTime tell_lines_at_{};
};

}  // namespace scout::agent
