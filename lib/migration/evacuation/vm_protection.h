// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "migration/core/verdict.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/evacuation/eviction.h"
#include "migration/evacuation/stop_cause.h"
#include "migration/policy/convergence.h"
#include "migration/policy/escalation.h"
#include "migration/pressure/eviction_thresholds.h"
#include "migration/pressure/kubelet_graces.h"

/// Whether a VM that runs well would be moved if its node told its launcher to stop now: what is
/// decided then (migration/evacuation/evacuation.h), asked beforehand. Pure; any thread; nothing
/// here fails.
namespace scout::migration {

enum class ProtectionVerdict : std::uint8_t {
    guarded,         ///< "protected": it would be moved
    too_big,         ///< a move would not end in time
    not_migratable,  ///< KubeVirt says so, or it cannot be any more once its launcher stops
    strategy,        ///< by its eviction strategy KubeVirt does not move it
    no_hook,         ///< nobody is asked before its guest is stopped
    kubevirt_down,   ///< a part of KubeVirt that its migration needs does not run
    unknown,         ///< something that decides is not known
    // Only scoutctl gives the following verdicts, because they need all of the cluster's objects.
    no_target,       ///< no other node can take it
    node_not_ready,  ///< its own node is not ready
};
[[nodiscard]] std::string_view to_string(ProtectionVerdict verdict) noexcept;  // "too-big", …
/// Unknown for any other word.
[[nodiscard]] ProtectionVerdict protection_verdict_named(std::string_view word) noexcept;
/// How many verdicts an aggregator can give.
inline constexpr std::size_t protection_verdicts = 7;

/// The most that it gives a pod with that grace to be moved in, of what it does at a soft
/// threshold, at a hard one (a second) and at a shutdown.
[[nodiscard]] std::chrono::seconds longest_grace(const KubeletGraces& kubelet,
                                                 std::chrono::seconds pod_grace) noexcept;

/// The best case assumes the fastest start of a migration. Real clusters take about this much
/// longer to schedule and prepare the target.
inline constexpr std::chrono::seconds start_margin{6};
/// For the runtime's start of the preStop hook, and for the hook's calls to libvirt.
inline constexpr std::chrono::seconds hook_overhead{1};

/// What a migration takes apart from copying: scheduling, starting the target, and finishing.
/// The defaults were measured on KubeVirt 1.9.
struct MigrationOverhead {
    std::chrono::seconds typical{10};
    std::chrono::seconds worst{30};
    std::size_t samples = 0;  ///< migrations that it was learned from; 0: the defaults
};

/// "disk pressure or NoExecute taints"
[[nodiscard]] std::string causes_text(const StopCauses& causes);

struct ProtectionFacts {
    EvictionStrategy strategy = EvictionStrategy::none;
    bool strategy_known = true;  ///< false: the cluster's word would count, and is not known
    std::string strategy_said;  ///< the word that counts, of VMI or cluster; empty: neither has one
    std::optional<bool> migratable;  ///< when its launcher stops; none: KubeVirt has not said
    std::string not_migratable;      ///< why not
    std::string no_hook;  ///< why nobody is asked before its guest is stopped; empty: an agent is
    std::string missing;  ///< what decides about that and is not known; empty: nothing
    MoveSubject subject;  ///< memory 0: not known
    std::string escalation_refused;  ///< why it is not escalated after all; empty: it is
    std::string storage_limit;       ///< the launcher's ephemeral-storage limit; empty: none
    std::string copied;  ///< what is to be said of disks that a move copies; empty: nothing
    std::optional<KubeletGraces> kubelet;  ///< none: nobody told
    /// That its next launcher will have, as somebody has asked for already; none: nobody has.
    std::optional<std::chrono::seconds> next_grace;
    std::chrono::milliseconds reserve{10'000};  ///< for the guest's own shutdown
    bool whole_grace = false;                   ///< the reserve grows with the VM's grace period
    MigrationOverhead overhead;
    std::string kubevirt_down;  ///< which part of KubeVirt does not run; empty: none is known
    /// By the name of a pod that its migration needs: the causes that stop that pod too.
    std::map<std::string, StopCauses> needed_pods;
};

struct ProtectionAnswer {
    ProtectionVerdict verdict = ProtectionVerdict::unknown;
    StopBudget budget;                          ///< from SIGTERM on
    std::optional<MigrationForecast> forecast;  ///< none: its memory is not known
    /// How long its launcher would have to wait for the move and the guest's own shutdown, by the
    /// expected course or, where that does not end, the optimistic one. None: it would not help, or
    /// there is no forecast.
    std::optional<std::chrono::seconds> needed;
    /// What a move of it would end in time by that does not by its policy; none: nothing does, or
    /// it is not needed.
    std::optional<EscalatedMove> escalated;
    std::string why;  ///< one sentence
    /// Causes under which it would not be migrated, even if the verdict is guarded.
    StopCauses not_against = {};
    MigrationOverhead overhead = {};  ///< in the expected and the pessimistic forecast

    /// Of the budget, what a move of it cannot have: the guest's reserve, and what aborting a move
    /// that does not end would take.
    std::chrono::milliseconds kept{0};
    /// The length of the timing with which `why` starts. Further clauses follow it after "; ".
    std::size_t timing_size = 0;

    /// How long the move of one that is guarded takes, as expected, or as escalated.
    [[nodiscard]] std::chrono::milliseconds duration() const noexcept {
        return escalated  ? escalated->duration
               : forecast ? forecast->expected.duration
                          : std::chrono::milliseconds{0};
    }
    /// It is protected, but not against every cause of a stop.
    [[nodiscard]] bool is_partial() const noexcept {
        return verdict == ProtectionVerdict::guarded && !not_against.empty();
    }
    /// Until a move of it must have ended.
    [[nodiscard]] std::chrono::milliseconds left() const noexcept { return budget.ends - kept; }
};

/// What keeps the VM itself from being moved comes before what is amiss around it; time is looked
/// at last. A VM is protected if its migration ends in time by the expected forecast, escalated if
/// necessary. The agent also tries migrations that fit only the optimistic forecast.
[[nodiscard]] ProtectionAnswer judge_protection(const ProtectionFacts& facts,
                                                const MoveAssumptions& assumed);

/// The facts that need all of the cluster's objects, which an aggregator does not have.
struct TargetFacts {
    bool node_down = false;                  ///< the VM's own node is known not to be ready
    std::optional<Verdict> has_target = {};  ///< none: the input does not show it
    std::string refusals = {};               ///< the other nodes, by reason
};

/// Completes an answer of judge_protection(). Returns whether these facts decide its verdict.
bool judge_targets(const TargetFacts& facts, ProtectionAnswer& answer);

/// The verdict for people, which may also be "partly-protected".
[[nodiscard]] std::string_view protection_label(const ProtectionAnswer& answer) noexcept;

}  // namespace scout::migration
