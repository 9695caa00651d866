// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "migration/diagnosis/evidence.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/diagnosis/transfer_end.h"
#include "migration/policy/migration_settings.h"

/// Why a migration failed, or what holds it up. Pure.
namespace scout::migration {

enum class MoveCause : std::uint8_t {
    unknown,
    no_node_fits,
    quota,
    target_pod_rejected,  ///< the API server refuses the pod for another reason than a quota
    volume,
    target_pod_not_started,
    hand_over,  ///< virt-controller cannot write the migration's state to the VMI
    cpu_refused,
    device_refused,
    network,
    timeout,
    target_pod_died,
    cancelled,
    vm_stopped,
    another_migration,
    waiting,  ///< for KubeVirt's queue, its back-off, a backup or an earlier launcher
    /// virt-scout cancelled it, and the evidence shows no obstacle that has a cause of its own.
    cancelled_by_scout,
    post_copy_failed,
    post_copy_unsupported,
    device_not_released,
    same_host,  ///< libvirt takes both nodes for one host
};
[[nodiscard]] std::string_view to_string(MoveCause cause) noexcept;  // "no-node-fits", …
/// Returns `unknown` for a name that this version does not have.
[[nodiscard]] MoveCause move_cause_named(std::string_view name) noexcept;

struct MoveDiagnosis {
    MoveCause cause = MoveCause::unknown;
    std::string summary;                ///< one clause; names no node
    std::vector<std::string> evidence;  ///< the deciding item first
    std::string next_step;              ///< names no node
    /// Where `next_step` goes on to a command that needs the VMI.
    std::size_t vmi_command_at = std::string::npos;
    bool stalled = false;  ///< a timeout without progress, for which post-copy is no remedy

    /// The summary with the deciding evidence; empty if the cause is unknown.
    [[nodiscard]] std::string text() const;
};

/// The last step that a migration completed.
enum class MoveStage : std::uint8_t {
    created,
    pod_created,
    pod_scheduled,
    pod_ready,
    handed_over,
    transferring,
};

struct MoveInputs {
    std::string vmi;  ///< NAMESPACE/NAME
    std::string name;
    bool failed = false;
    MoveStage stage = MoveStage::created;
    std::string failure;           ///< KubeVirt's failureReason
    bool deleted = false;          ///< before it ended, which is how a user cancels it
    bool abort_requested = false;  ///< KubeVirt also sets this when the target pod goes down
    bool target_deleted = false;   ///< the target pod was deleted before the migration ended
    /// Evidence that virt-scout gave the migration up; empty if it did not.
    std::string given_up;
    std::optional<std::chrono::seconds> ran;    ///< duration of a transfer that has ended
    std::optional<MigrationSettings> settings;  ///< that it ran with
    std::vector<Evidence> clues;                ///< statuses, then Events with the latest first
    bool stall_detection = false;               ///< the feature gate MigrationStallDetection is on
    std::string target = {};                    ///< the node of the target pod
    std::string abort_status = {};
    std::string mode = {};
    std::uint64_t memory = 0;  ///< the guest's, in bytes; 0: not known
    bool copies_disks = false;
    /// Evidence that the target pod was stopped or killed before the transfer failed; may be empty.
    std::string target_stopped = {};
    /// Evidence that virt-handler, which relays the transfer, restarted during it; may be empty.
    std::string handler_restarted = {};
    bool targets_source = false;  ///< the target node is the source node

    [[nodiscard]] Transfer transfer() const;

    /// The transfer ended before the progress timeout or the completion timeout could.
    [[nodiscard]] bool ended_before_timeouts() const {
        return ran && settings && *ran < settings->progress && *ran < settings->completion_per_gib;
    }
};

[[nodiscard]] MoveDiagnosis diagnose_move(const MoveInputs& move, const PrintedCommands& commands);

/// Whether virt-scout ended this failed migration. KubeVirt's failureReason is then only an effect.
[[nodiscard]] bool is_own_cancellation(const MoveInputs& move);

/// Why a VM's first launcher pod does not run; nothing if no signature matches.
[[nodiscard]] std::optional<MoveDiagnosis> diagnose_first_start(const Evidence& report);

}  // namespace scout::migration
