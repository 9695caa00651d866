// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "migration/diagnosis/evidence.h"
#include "migration/events/domain_event.h"

/// What ended a VM's launcher, or is ending it (design §6; dossier §9.2, §12, §16; cases 15, 17).
/// Pure: what objects and Events say is passed in. Any thread; nothing here fails.
namespace scout::migration {

enum class Cause : std::uint8_t {
    node_pressure,        ///< the node ran short of something, and the kubelet chose this pod
    own_limit,            ///< a limit of the pod's own, whatever the node had left
    api_eviction,         ///< the eviction API: a drain, the descheduler, a tool
    preemption,           ///< a pod of higher priority needed the room
    taint,                ///< a NoExecute taint that it does not tolerate
    liveness,             ///< its liveness probe failed
    node_shutdown,        ///< the node shut down or restarted
    kubelet_readmission,  ///< a kubelet that was restarted would not take it again
    garbage_collection,   ///< of pods
    node_removed,         ///< its Node object was deleted
    owner_delete,         ///< VM or VMI was stopped or deleted
    guest_shutdown,       ///< the guest ended by itself
    pod_delete,           ///< somebody deleted the launcher pod, and not its VMI
    guest_crash,          ///< the guest panicked, or QEMU died
    io_error,             ///< the guest is paused on a disk error
    start_failure,        ///< the guest never ran
    node_unresponsive,    ///< its kubelet or virt-handler stopped reporting
    migration_failure,    ///< a migration failed and left no running guest
    launcher_crash,       ///< virt-launcher exited with an error of its own
    handler_restart,      ///< a virt-handler that had just started failed the VMI
    volume_failure,       ///< the storage behind one of its disks failed
    unknown,              ///< Add a cause above this one. The wire format relies on the order.
};
[[nodiscard]] std::string_view to_string(Cause cause) noexcept;  // "node-pressure", …
[[nodiscard]] std::optional<Cause> cause_named(std::string_view word) noexcept;

struct CauseCondition {
    std::string type;
    std::string reason = {};
    std::string message = {};
    WallTime since = {};  ///< the epoch: not known
};

/// A NoExecute taint that the pod does not tolerate for ever, or is not known to.
struct CauseTaint {
    std::string name;  ///< KEY or KEY=VALUE
    WallTime added;    ///< the epoch: not known
    std::optional<std::int64_t> tolerated_seconds;
};

struct ContainerEnd {
    std::string name;
    std::int64_t exit_code = 0;
    std::string reason;         ///< Completed, Error, OOMKilled, …
    bool memory_limit = false;  ///< it has one of its own
    WallTime at;                ///< the epoch: not known

    /// Side containers may end while the guest runs on, and the pod with it.
    [[nodiscard]] bool is_launcher() const noexcept { return name == "compute"; }
};

/// What a neighbour of a VM did, as far as that can end a guest.
enum class Happening : std::uint8_t {
    other,
    node_rebooted,
    node_lost,
    node_returned,
    handler_started,
    volume_failed,
    volume_faulted_now,  ///< by its status, which has no time
    volume_remounted,    ///< the storage system deletes the pods that use it
    migration_failed,
    migration_lost_guest,  ///< it failed after the guest had left its source
};

struct TimelineEntry {
    Happening happening = Happening::other;
    std::string object = {};  ///< the pod or claim that the advice is about; may be empty
    std::string what = {};    ///< names the neighbour and its report
    std::string message = {};
    WallTime at = {};
    WallTime first = {};  ///< of a repeated Event
};

struct CauseFacts {
    bool pod_there = false;   ///< else the pod is known by Events alone
    bool pods_known = false;  ///< a pod that is not there is gone, and not just left out
    std::string pod;
    /// Another VM that it may have been the launcher of, by its name alone; empty: none.
    std::string perhaps_of;
    std::string pod_phase;
    std::string pod_reason;
    std::string pod_message;
    std::string disruption;  ///< reason of the condition DisruptionTarget, if True
    std::string disruption_message;
    WallTime disrupted_at;
    bool pod_deleting = false;
    WallTime pod_deleted_at;  ///< when that was asked for; the epoch: not known
    /// The kubelet's final DELETE may have overwritten pod_deleted_at with a later time.
    bool deletion_rewritten = false;
    bool told_to_stop = false;  ///< its launcher was, by whomever
    std::vector<ContainerEnd> ends;
    /// Of the container compute. If the pod is gone, that of the VM's present launcher.
    std::string memory_limit;

    bool vmis_known = false;  ///< VMIs are among what was read
    bool vmi_there = false;   ///< that of this very launcher
    std::string vmi_phase;
    std::string vmi_reason;
    WallTime vmi_ended_at;  ///< when it came to Succeeded or Failed; the epoch: not known
    /// By a VirtualMachine or a replica set, which delete it once it is final; what nobody controls
    /// KubeVirt does not delete.
    bool vmi_controlled = false;
    bool vmi_deleting = false;
    WallTime vmi_deleted_at;
    std::optional<bool> guest_ran;               ///< the VMI reached the phase Running
    std::vector<CauseCondition> vmi_conditions;  ///< those that report a problem
    bool post_copy_failed = false;               ///< in its last migration
    std::string eviction_strategy;               ///< of the VMI, or else of the cluster
    std::string not_migratable;                  ///< the reason; empty: it is, or not known
    std::string moved_to;  ///< the node to which a migration from this launcher took the VM
    WallTime moved_at;     ///< when that migration's transfer began; the epoch: not known
    /// The node that this very VMI runs on after this launcher has ended: it moved, as a VMI never
    /// starts anew.
    std::string runs_on;

    std::string vm_status;                     ///< printableStatus of a VM that has no VMI
    std::optional<CauseCondition> vm_failure;  ///< the VM's condition Failure
    std::int64_t start_failures = 0;           ///< in a row
    WallTime retry_after;                      ///< the end of the VM's back-off

    bool nodes_known = false;  ///< Node objects are among what was read
    std::string node;          ///< that it is or was on; empty: none
    bool node_there = false;
    std::vector<CauseCondition> node_pressures;    ///< conditions that are True now
    std::optional<CauseCondition> node_not_ready;  ///< its Ready condition, if it is not True
    bool node_silent = false;                      ///< that condition is Unknown
    std::optional<WallTime> cordoned;              ///< since when; the epoch: not known
    std::vector<CauseTaint> node_taints;
    bool node_closed = false;  ///< label kubevirt.io/schedulable is not true

    bool events_known = false;  ///< Events are among what was read
    /// Why it is not known what ended a launcher of the VM, though nothing ends this one; empty: it
    /// is known that nothing did, or nothing tells that one was.
    std::string unseen;
    /// Why the end of an earlier one would not be seen, of which nothing tells; empty: it would.
    std::string perhaps_unseen;
    std::vector<Evidence> events;

    bool held_guest = true;  ///< false: the guest ran in another launcher when this one ended
    WallTime guest_started;  ///< in this launcher; the epoch: not known
    WallTime ended_by;       ///< when KubeVirt cleaned up after the VMI; the epoch: not known
    std::vector<TimelineEntry> timeline;     ///< the oldest first
    std::vector<DomainEvent> domain_events;  ///< of this launcher, the oldest first
};

struct CauseAnswer {
    std::optional<Cause> cause;  ///< none: nothing ends it, or it was only the source of a move
    std::string resource;        ///< ephemeral-storage, memory, pids, inodes, …; empty: none
    std::vector<std::string> evidence;  ///< what decides first
    /// What says so says it itself, and nothing says otherwise.
    bool certain = false;
    bool ended = false;                            ///< the launcher does not run any more
    std::vector<std::string> contradictions = {};  ///< those items of `evidence`
    std::string advice = {};        ///< of a variant of the cause; empty: that of the cause
    bool unseen = false;            ///< the cause is unknown for the reason in CauseFacts::unseen
    bool lost_at_handover = false;  ///< KubeVirt failed the VMI after the guest had migrated
    bool by_neighbour = false;      ///< the cause is from the timeline
    /// The pod or claim at fault, as NAMESPACE/NAME or in the VM's namespace. May be empty.
    std::string object = {};
    /// If libvirt's events decided the cause: powered-off, panic, watchdog or qemu-died.
    std::string guest_end = {};
};

[[nodiscard]] CauseAnswer find_cause(const CauseFacts& facts);

}  // namespace scout::migration
