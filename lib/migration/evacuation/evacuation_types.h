// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "migration/evacuation/eviction.h"
#include "migration/policy/escalation.h"

/// The inputs and outputs of an evacuation. The agent and the leader share them.
namespace scout::migration {

enum class EvacuationState : std::uint8_t {
    idle,       ///< the launcher is not stopping
    suspected,  ///< the launcher is stopping, and the VMI is being read to learn why
    held,       ///< the stop is held, and no migration exists yet
    moving,     ///< a migration exists, whoever requested it
    moved,      ///< final: the guest runs on another node
    given_up,   ///< the request is being withdrawn, so that the guest can shut down
    released,   ///< final: the stop proceeds
};
[[nodiscard]] std::string_view to_string(EvacuationState state) noexcept;  // "given-up", …

/// The reason for a state, as a metric label.
enum class EvacuationWhy : std::uint8_t {
    going_on,
    moved,
    deleted,   ///< the VMI is being deleted, or is gone
    stopped,   ///< the guest is shutting down, or has ended
    unwanted,  ///< the eviction strategy, the VM or the mode rules out a migration
    too_late,  ///< the migration cannot finish in time
    too_many,  ///< other VMs use all migration slots
    leaderless,
    failed,      ///< the migration was refused, failed, or was deleted by someone else
    slow_abort,  ///< aborting the migration used some of the guest's reserve
};
[[nodiscard]] std::string_view to_string(EvacuationWhy why) noexcept;  // "too-late", …

/// The domain's status, as its launcher reports it.
struct LauncherFacts {
    bool alive = false;
    bool marked = false;     ///< the launcher is stopping
    bool post_copy = false;  ///< the guest already runs on the target
    bool post_copy_failed = false;
    bool moved_away = false;
    bool shutting_down = false;  ///< the guest's power button was pressed
    /// An outgoing migration runs. virt-handler calls no hook and stops no guest until it ends.
    bool migrating = false;
};

/// Whether KubeVirt can start a migration from a VMI's node.
enum class SourceNode : std::uint8_t {
    usable,
    gone,        ///< it has no Node object, so KubeVirt cannot cancel an evacuation there either
    no_handler,  ///< a taint or node pressure has removed its virt-handler
    handler_restarting,  ///< its virt-handler is terminating or missing, and may be replaced soon
};

struct VmiFacts {
    std::string uid;
    bool deleting = false;
    std::string phase;
    std::string node;
    std::string marked_node;  ///< status.evacuationNodeName
    EvictionStrategy strategy = EvictionStrategy::none;
    bool migratable = false;
    std::string not_migratable;  ///< KubeVirt's reason, if it gives one
    SourceNode source = SourceNode::usable;
    /// The virt-handlers have an unfinished migration, so its policy is fixed.
    bool handed_off = false;
    std::optional<std::chrono::seconds> reserve = {};  ///< from its annotation

    /// KubeVirt itself would migrate it on eviction.
    [[nodiscard]] bool is_to_be_moved() const {
        return wanted_move(strategy, migratable) == WantedMove::move;
    }
};

/// The phases of a VirtualMachineInstanceMigration, in order.
enum class MovePhase : std::uint8_t {
    pending,
    scheduling,  ///< its target pod is not ready, or not handed off yet
    prepared,    ///< handed off, and not started: PreparingTarget, TargetReady
    running,
    succeeded,
    failed,
};

/// What keeps a migration from getting a target pod on a node.
enum class MoveObstacle : std::uint8_t {
    none,
    unschedulable,  ///< no node fits its target pod, and the scheduler preempts nothing for it
    quota,          ///< a ResourceQuota rejects its target pod
    zero_limit,     ///< KubeVirt is configured to run no migration at all
};
[[nodiscard]] std::string_view to_string(MoveObstacle obstacle) noexcept;  // "zero-limit", …

struct MoveFacts {
    std::string name;
    MovePhase phase = MovePhase::pending;
    std::string target_pod;  ///< empty if unknown
    bool deleting = false;
    bool backs_off = false;  ///< KubeVirt's own evacuation: waits for Outlook::next_evacuation
    MoveObstacle obstacle = MoveObstacle::none;
    std::string obstacle_detail = {};  ///< the scheduler's message

    [[nodiscard]] bool is_final() const noexcept { return phase >= MovePhase::succeeded; }
};

/// An evacuation's place among those that share its node's migration slots.
enum class QueueTurn : std::uint8_t {
    in_time,    ///< KubeVirt starts its migration soon enough
    deferred,   ///< its migration is not requested while a more urgent one needs the next slot
    too_late,   ///< no slot is free soon enough
    displaced,  ///< its migration is too slow, and another VM waits for the slot
};

/// The current forecast for an evacuation.
struct Outlook {
    StopBudget budget;  ///< counts from the start of the stop
    /// The part of the budget that stock KubeVirt would not grant. A blocked migration may use it.
    std::chrono::seconds extra_grace{0};
    /// The migration's remaining time, from judged_course(). None if it does not converge.
    std::optional<std::chrono::milliseconds> duration{std::chrono::milliseconds{0}};
    /// Set if that is too long, and an allowed escalation would finish in time.
    std::optional<EscalatedMove> escalated;
    std::chrono::milliseconds abort_time{3'000};  ///< from abort_time()
    QueueTurn turn = QueueTurn::in_time;
    /// The end of KubeVirt's back-off after failed evacuations. A plain migration ignores it.
    std::optional<SteadyTime> next_evacuation;
    /// The request waits until then for the launcher's statistics, which may rule it out.
    std::optional<SteadyTime> numbers_due;
    bool liveness_kill = false;  ///< the pod's Events show that a liveness probe caused the stop
    bool handler_stops = false;  ///< virt-handler shuts down with the node, and starts nothing
    bool pod_failed = false;     ///< evicting a pod of phase Failed really deletes it
    /// For this guest's shutdown. It replaces EvacuationSettings::reserve.
    std::optional<std::chrono::milliseconds> reserve = {};
    bool unheld = false;  ///< nothing delays the shutdown any more
    /// A migration from before the stop runs, and stock KubeVirt gives it more time than a hold.
    bool left_to_kubevirt = false;
    bool out_of_memory = false;  ///< the node crossed a hard memory threshold during an eviction

    [[nodiscard]] bool awaits_numbers(SteadyTime now) const noexcept {
        return numbers_due && now < *numbers_due;
    }
    [[nodiscard]] bool defers_request(SteadyTime now) const noexcept {
        return awaits_numbers(now) || turn == QueueTurn::deferred;
    }
};

struct EvacuationSettings {
    std::string node;  ///< the launcher's
    std::string vmi_uid;
    bool act = true;          ///< false: hold nothing
    bool stamp = false;       ///< a patch of status.evacuationNodeName may take effect
    bool cancellable = true;  ///< KubeVirt serves evacuate/cancel (1.7 and later)
    bool may_mark = true;     ///< false: create a migration instead of an evacuation mark
    std::chrono::milliseconds reserve{10'000};   ///< for the guest's own shutdown
    std::chrono::milliseconds patience{60'000};  ///< the timeout for a silent leader
};

/// What the agent asks the leader to do.
enum class EvacuationStep : std::uint8_t {
    read_vmi,       ///< GET the VMI, bypassing the cache
    list_moves,     ///< list the VMI's migrations, bypassing the cache
    stamp,          ///< patch status.evacuationNodeName and read it back
    dry_run,        ///< check that an eviction would only mark the VMI
    evict,          ///< evict the pod, right after a successful dry run
    create_move,    ///< create a plain migration
    cancel_mark,    ///< call evacuate/cancel
    delete_move,    ///< delete a migration
    delete_target,  ///< delete a target pod; only agents up to 0.8.0 send it
    touch,          ///< annotate the VMI, so that virt-handler retries at once
    escalate,       ///< create a MigrationPolicy for this migration alone
};
[[nodiscard]] std::string_view to_string(EvacuationStep step) noexcept;  // "dry-run", …

struct EvacuationOrder {
    EvacuationStep step{};
    /// The name to delete, or EscalatedMove::completion_per_gib for `escalate`.
    std::string object;

    friend bool operator==(const EvacuationOrder&, const EvacuationOrder&) = default;
};

enum class StepOutcome : std::uint8_t {
    done,         ///< also if there was nothing to do
    undone,       ///< stamp: KubeVirt silently reverted the patch
    would_evict,  ///< dry_run: the pod would really be deleted
    refused,      ///< a permanent error
    unavailable,  ///< a timeout or a server error: the step may have taken effect
    unsent,       ///< there is no leader, so the step had no effect
};

struct HookAnswer {
    bool allow = true;
    std::string why;  ///< virt-handler shows it in an Event
};

}  // namespace scout::migration
