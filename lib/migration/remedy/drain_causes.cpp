// SPDX-License-Identifier: Apache-2.0
// Why a VM or a pod does not leave its node. docs/guide/blockers.md lists these causes.
#include <array>
#include <span>

#include "migration/remedy/causes.h"

namespace scout::migration::remedy {
namespace {

constexpr auto drain_rows = std::to_array<Cause>({
    // The VM cannot migrate to any node.
    {.key = "rwo-disk",
     .summary = "a ReadWriteOnce disk",
     .fix = "move the VM's ReadWriteOnce claims to ReadWriteMany storage; 'scoutctl migrate "
            "--move-disks' can often do that while it runs",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "DisksNotLiveMigratable"},
    {.key = "disk-move",
     .summary = "a disk that cannot move",
     .fix = "remove what keeps the VM's disks from moving"},
    {.key = "disk-too-small",
     .summary = "a new claim that is too small",
     .fix = "enlarge the new claim, or name the old one in the VM again while no migration exists"},
    {.key = "host-disk",
     .summary = "a disk on the node",
     .fix = "move the VM's hostDisk to a claim on ReadWriteMany storage",
     .is_own = true,
     .is_not_migratable = true},
    {.key = "host-device",
     .summary = "a host device",
     .fix = "remove the host device or GPU from the VM if it can do without",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "HostDeviceNotLiveMigratable"},
    {.key = "pod-bridge",
     .summary = "a network interface that cannot migrate",
     .fix = "use the masquerade binding on the VM's pod network, and restart the VM",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "InterfaceNotLiveMigratable",
     .restarts = true},
    {.key = "not-migratable",
     .summary = "a feature that prevents migration",
     .fix = "remove the feature that the condition LiveMigratable names, and restart the VM",
     .is_own = true,
     .is_not_migratable = true,
     .restarts = true},
    {.key = "external-strategy",
     .summary = "the eviction strategy External",
     .fix = "make sure that the external controller handles evictions; if there is none, set the "
            "VM's evictionStrategy to LiveMigrate and restart the VM",
     .is_own = true,
     .restarts = true,
     .without_restart = "make sure that the external controller handles evictions"},
    {.key = "no-strategy",
     .summary = "the eviction strategy None",
     .fix = "set the VM's evictionStrategy to LiveMigrate, and restart the VM once",
     .is_own = true,
     .restarts = true},
    {.key = "missing-network",
     .summary = "a missing NetworkAttachmentDefinition",
     .fix = "create the NetworkAttachmentDefinition again, or correct its name in the VM and "
            "restart the VM",
     .is_own = true,
     .restarts = true,
     .without_restart = "create the NetworkAttachmentDefinition again"},
    {.key = "quota",
     .summary = "a full ResourceQuota",
     .fix = "raise the ResourceQuota, because a migration needs a second launcher pod"},
    {.key = "limit-zero",
     .summary = "a migration limit of 0",
     .fix = "raise the limit on parallel migrations in the KubeVirt object"},
    {.key = "backup", .summary = "a running backup", .fix = "wait until the backup ends"},
    {.key = "utility-volumes",
     .summary = "a utility volume",
     .fix = "finish the backup or memory dump that uses the volume, so that it is detached"},
    {.key = "other-launcher",
     .summary = "a second launcher pod",
     .fix =
         "make sure that the guest does not run in the other launcher pod, then delete that pod"},
    {.key = "persistent-state",
     .summary = "persistent state without a claim",
     .fix = "restart the VM, so that KubeVirt attaches a claim for its state",
     .restarts = true},
    {.key = "selinux",
     .summary = "no SELinux context",
     .fix = "make virt-handler work on the VM's node, or set "
            "migrations.matchSELinuxLevelOnMigration to false in the KubeVirt object"},
    {.key = "image-digest",
     .summary = "a disk image without a digest",
     .fix = "use an image from a registry, and restart the VM",
     .restarts = true},
    {.key = "launcher-upgrade",
     .summary = "an outdated launcher that it cannot migrate from",
     .fix = "restart the VM, so that it gets the current launcher",
     .is_own = true,
     .restarts = true},
    {.key = "source-model",
     .summary = "a node without a host-model label",
     .fix = "let KubeVirt's node labeller label the VM's node again"},
    {.key = "several-kubevirts",
     .summary = "more than one KubeVirt object",
     .fix = "delete the KubeVirt object that has no status"},

    {.key = "kubevirt-down",
     .summary = "a drain that leaves KubeVirt without a running pod",
     .fix = "let virt-controller and virt-api run on a second node, with spec.infra.nodePlacement "
            "in the KubeVirt object, or migrate the VM before the drain",
     .state = "left without virt-controller or virt-api by the drain"},
    // The platform stops the VM.
    {.key = "node-selector",
     .summary = "a nodeSelector",
     .fix =
         "replace the VM's nodeSelector by a node affinity, or migrate it before its node's turn",
     .is_own = true},
    {.key = "guest-node",
     .summary = "a guest cluster's node",
     .fix = "make sure that the guest cluster can do without one node; Cluster API drains it for "
            "up to 10 minutes before the shutdown",
     .state = "part of a guest cluster"},
    {.key = "timeout",
     .summary = "a migration that times out",
     .fix = "change the VM's migration policy with scoutctl policy tune, so that it converges"},
    {.key = "maintenance-label",
     .summary = "a maintenance label that asks for a shutdown",
     .fix =
         "to keep the VM running, set its label harvesterhci.io/maintain-mode-strategy to Migrate",
     .is_own = true},
    // No node accepts the VM.
    {.key = "pinned",
     .summary = "a selector for one node",
     .fix = "remove the node's name from the VM's nodeSelector or node affinity, and restart the "
            "VM if it then gets the condition RestartRequired",
     .is_own = true,
     .state = "pinned to a node",
     .restarts = true},
    {.key = "cpu",
     .summary = "a CPU that no other node offers",
     .fix = "set a CPU model that the other nodes support, and restart the VM once",
     .restarts = true,
     .without_restart = "add a node with the VM's CPU"},
    {.key = "stale-selector",
     .summary = "outdated CPU selectors",
     .fix = "restart the VM once to reset its CPU selectors",
     .restarts = true},
    {.key = "platform",
     .summary = "a platform that no other node offers",
     .fix = "add a node with the VM's architecture, CPU vendor, machine type and TSC frequency"},
    {.key = "selector",
     .summary = "a selector that no other node matches",
     .fix = "label another suitable node, or widen the VM's nodeSelector or node affinity"},
    {.key = "pod-affinity",
     .summary = "an affinity that excludes the other nodes",
     .fix = "make the VM's pod affinity, anti-affinity or spread constraint a preference, or add a "
            "node"},
    {.key = "volume",
     .summary = "a volume that no other node can use",
     .fix = "move the disk to storage that several nodes can attach"},
    {.key = "taint",
     .summary = "only tainted targets",
     .fix = "remove the taint from another node, or add a toleration to the VM"},
    {.key = "capacity",
     .summary = "no target with enough capacity",
     .fix = "free capacity on another node, or add a node"},
    {.key = "device",
     .summary = "a device that no other node has free",
     .fix = "make another node offer the device, or remove it from the VM"},
    {.key = "cordoned", .summary = "only cordoned targets", .fix = "uncordon another node"},
    {.key = "unavailable",
     .summary = "no target that accepts VMs",
     .fix = "make another node ready and schedulable for VMs"},
    {.key = "no-other-node",
     .summary = "no other node to run on",
     .fix = "add a node that can run VMs"},
    {.key = "same-step",
     .summary = "only targets that are drained at the same time",
     .fix = "drain the VM's node and its targets in separate steps"},
    {.key = "failing-target",
     .summary = "a preferred target where the migration fails",
     .fix = "keep the VM off the nodes where it fails with a node affinity, or give it a CPU model "
            "that all nodes support"},

    // A restart after the loss of its node would harm the VM.
    {.key = "wrong-claim",
     .summary = "a claim that may lack the guest's data",
     .fix = "let a running disk copy finish; otherwise follow the advice of 'scoutctl why'",
     .is_own = true},

    // The platform's upgrade waits, or does not begin.
    {.key = "degraded-volume",
     .summary = "a Longhorn volume that is not healthy",
     .fix =
         "let Longhorn rebuild the volume's replicas, which needs a schedulable node with free "
         "disk space for each; or lower its numberOfReplicas to those that fit, but not below 2"},
    {.key = "single-replica",
     .summary = "a Longhorn volume with one replica",
     .fix = "raise the volume's numberOfReplicas; if it is detached, the annotation "
            "harvesterhci.io/skipSingleReplicaDetachedVol=true on the Upgrade also lets the "
            "upgrade begin"},
    {.key = "leftover-vmi",
     .summary = "a VMI that neither runs nor has succeeded",
     .fix =
         "delete the VMI once its guest is gone; if it remains, repair virt-handler on its node"},
    {.key = "remaining-vm",
     .summary = "a guest that does not leave the node",
     .fix = "remove what keeps the VM from migrating"},
    {.key = "evacuation-budget",
     .summary = "a budget left by an evacuation",
     .fix = "delete the PodDisruptionBudget once its migration has ended",
     .state = "left over from an evacuation"},
    {.key = "upgrade-job",
     .summary = "an upgrade job that does not finish",
     .fix = "read the job's log, whose last lines name what it waits for, or the Events of a pod "
            "that has not started"},
    {.key = "unavailable-node",
     .summary = "a node that is cordoned or not healthy",
     .fix = "end the node's maintenance and uncordon it, or repair it, before the upgrade",
     .state = "cordoned or not healthy"},
    {.key = "hotplugged-disk",
     .summary = "a hotplugged disk that only the VMI lists",
     .fix = "add the volume to the VM's template, or unplug it"},
    {.key = "drain-skipped",
     .summary = "a label that exempts it from the drain",
     .fix = "remove the label cluster.x-k8s.io/drain from the VM's template, its VMI and its "
            "launcher pod"},
    {.key = "deadline",
     .summary = "a drain that exceeds the deadline",
     .fix = "raise the drain timeout of the upgrade tool"},

    // The user has named the VM.
    {.key = "stop-requested",
     .summary = "a stop that was asked for",
     .fix = "to keep the VM running, remove it from --stop",
     .state = "named by --stop"},
    {.key = "skipped",
     .summary = "a place on its node during the upgrade",
     .fix = "to shut the VM down cleanly, name it with --stop instead",
     .state = "named by --skip"},
    {.key = "stop-refused",
     .summary = "a stop that is refused",
     .fix = "remove the reason for the refusal, or let the VM migrate"},

    // The eviction is refused.
    {.key = "budget",
     .summary = "a PodDisruptionBudget that allows no eviction",
     .fix = {}},  // It depends on what the budget protects.
    {.key = "last-replica",
     .summary = "the last healthy replica of a Longhorn volume",
     .fix = "keep the budget, and add a healthy replica on a node that is not drained at the same "
            "time: "
            "raise the volume's numberOfReplicas, or repair its failed replicas"},
    {.key = "attached-volume",
     .summary = "a Longhorn volume that stays attached",
     .fix = "keep the budget, and stop the pod that uses the volume before the drain"},
    {.key = "longhorn-budget", .summary = "a budget that Longhorn has not lifted", .fix = {}},
    {.key = "storage-budget", .summary = "a budget that guards a storage controller", .fix = {}},
    {.key = "rook-budget", .summary = "a budget that guards Ceph", .fix = {}},
    {.key = "etcd-budget", .summary = "a budget that guards etcd's quorum", .fix = {}},
    {.key = "guard-budget", .summary = "a budget that guards the control plane", .fix = {}},
    {.key = "several-budgets",
     .summary = "more than one PodDisruptionBudget",
     .fix = "change the selectors so that only one PodDisruptionBudget selects the pod"},
});

}  // namespace

std::span<const Cause> drain_causes() {
    return drain_rows;
}

}  // namespace scout::migration::remedy
