// SPDX-License-Identifier: Apache-2.0
// Why a VM ended. A summary completes "The VM ended because". A variant is chosen by a message, or
// by the resource that ran short.
#include <array>
#include <span>

#include "migration/remedy/causes.h"

namespace scout::migration::remedy {
namespace {

constexpr auto end_rows = std::to_array<Cause>({
    {.key = "node-pressure",
     .summary = "[node {node}|its node] was low on [{name}|a resource]",
     .fix = "reduce the load on the node, and check whether the VM would migrate in time",
     .query = Query::protection},
    {.key = "node-pressure/ephemeral-storage",
     .fix = "free or enlarge the disk of the kubelet and the images on the node; if the guest "
            "writes to a containerDisk or emptyDisk, move that to a claim or request "
            "ephemeral-storage for it",
     .query = Query::protection},
    {.key = "node-pressure/memory",
     .fix = "reduce the load on the node: overcommit less memory (memoryOvercommit, or requests "
            "below memory.guest) and raise the kubelet's systemReserved; check whether the VM "
            "would migrate in time",
     .query = Query::protection},
    {.key = "own-limit",
     .summary = "its pod exceeded its own limit[ on {name}]",
     .fix = "raise that limit, or reduce what the VM uses"},
    {.key = "own-limit/memory",
     .fix = "give the launcher more memory beside the guest's: raise "
            "spec.configuration.additionalGuestMemoryOverheadRatio of the KubeVirt object (on "
            "Harvester, the setting additional-guest-memory-overhead-ratio or the VM's reserved "
            "memory), or raise the VM's memory limit above memory.guest"},
    {.key = "own-limit/side-container",
     .fix = "raise the memory limit of [the type {name}|that container's type] in "
            "supportContainerResources of the KubeVirt object; more memory for the guest does not "
            "help"},
    {.key = "own-limit/ephemeral-storage",
     .fix =
         "raise the ephemeral-storage limit in the VM's resources or the namespace's LimitRange, "
         "or move what the guest writes from a containerDisk or emptyDisk to a claim"},
    {.key = "api-eviction",
     .summary = "a drain or another client evicted its pod",
     .fix = "check that the VM can migrate, and that its evictionStrategy is LiveMigrate",
     .query = Query::protection},
    {.key = "preemption",
     .summary = "a pod of higher priority preempted its pod",
     .fix = "give the VM a higher priorityClassName, or add capacity",
     .query = Query::protection},
    {.key = "taint",
     .summary = "[node {node}|its node] had a NoExecute taint",
     .fix = "drain a node before you taint it, or give the VM a toleration",
     .query = Query::describe_node},
    {.key = "taint/device",
     .fix = "the taint was on a device; look for a DeviceTaintRule, or a taint in the driver's "
            "ResourceSlice"},
    {.key = "liveness",
     .summary = "its liveness probe failed",
     .fix = "check the guest and the VM's livenessProbe; raise its initialDelaySeconds and "
            "failureThreshold if the guest was only booting, paused or migrating"},
    {.key = "node-shutdown",
     .summary = "[node {node}|its node] shut down or restarted",
     .fix = "drain a node before you shut it down",
     .query = Query::protection},
    {.key = "node-shutdown/reboot",
     .fix =
         "find out why the node restarted: read the log of its previous boot (journalctl -b -1), "
         "and check its power, hardware and watchdog; drain a node before a planned reboot"},
    {.key = "kubelet-readmission",
     .summary = "a restarted kubelet rejected its pod",
     .fix = "check that the node's labels and resources still fit its VMs before you restart a "
            "kubelet",
     .query = Query::describe_node},
    {.key = "garbage-collection",
     .summary = "the pod garbage collector deleted its pod",
     .fix = "check whether the node was deleted, not ready or out of service",
     .query = Query::get_nodes},
    {.key = "node-removed",
     .summary = "[node {node}|its node] was deleted",
     .fix = "drain a node before you delete it"},
    {.key = "owner-delete",
     .summary = "the VM was stopped, restarted or deleted",
     .fix = "if that was not intended, find the request in the API server's audit log"},
    {.key = "guest-shutdown",
     .summary = "the guest OS powered off",
     .fix = "if that was not intended, read the guest's logs"},
    {.key = "guest-shutdown/powered-off-or-rebooted",
     .summary = "the guest OS powered off or rebooted",
     .fix = "if that was not intended, read the guest's logs; with rebootPolicy Terminate, a "
            "reboot also ends this way"},
    {.key = "pod-delete",
     .summary = "its launcher pod was deleted",
     .fix = "if that was not intended, find the request in the API server's audit log"},
    {.key = "guest-crash",
     .summary = "the guest OS or QEMU crashed",
     .fix = "read the guest's logs, and the launcher pod's log if the pod still exists"},
    {.key = "guest-crash/panic",
     .summary = "the guest OS panicked",
     .fix = "read the guest's console log or its crash dump"},
    {.key = "guest-crash/watchdog",
     .summary = "the guest's watchdog fired",
     .fix = "find out from the guest's logs why it stopped responding"},
    {.key = "guest-crash/qemu-died",
     .summary = "QEMU crashed or was killed",
     .fix = "read the launcher's log, and look for an OOM kill in the node's kernel log "
            "(journalctl -k)[, because the launcher has a memory limit of {name}]"},
    {.key = "guest-crash/unexplained",
     .fix = "look for an OOM kill or a crash of QEMU in the node's kernel log (journalctl -k)[, "
            "because the launcher has a memory limit of {name}]; then read virt-handler's log and "
            "the guest's logs"},
    {.key = "launcher-crash",
     .summary = "virt-launcher crashed",
     .fix = "read the log of the launcher pod[ {name}], and look up its panic or last error in "
            "KubeVirt's issues and release notes"},
    {.key = "handler-restart",
     .summary = "virt-handler restarted on [node {node}|its node]",
     .fix =
         "read the log of [{name}|virt-handler]; a new virt-handler can fail a healthy VM, above "
         "all one that has just migrated, so drain a node before you replace its virt-handler, and "
         "leave workloadUpdateMethods empty until an update has replaced all of them"},
    {.key = "volume-failure",
     .summary = "one of its volumes failed",
     .fix = "repair the storage behind [the claim {name}|that volume], then check the guest's "
            "filesystems"},
    {.key = "volume-failure/remount",
     .fix = "Longhorn deletes the pod to remount [the claim {name}|the volume]; find out why its "
            "engine, instance manager or CSI plugin restarted. With its setting "
            "auto-delete-pod-when-volume-detached-unexpectedly off, the guest would run on without "
            "its disk"},
    {.key = "io-error",
     .summary = "a disk reported an I/O error",
     .fix = "check the volume's storage and free space, then unpause the VM"},
    {.key = "start-failure",
     .summary = "the guest could not be launched",
     .fix = "fix the error that the evidence shows"},
    {.key = "node-unresponsive",
     .summary = "[node {node}|its node] stopped reporting or was not ready",
     .fix =
         "if the node is still down, bring it back, or make sure that it is off and then taint it "
         "node.kubernetes.io/out-of-service; while the node runs, that taint can run the VM twice",
     .query = Query::describe_node},
    {.key = "migration-failure",
     .summary = "a failed migration left no running guest",
     .fix = "if the guest reached its target, check the load on virt-handler and virt-api; "
            "otherwise check the migration network, and whether the VM's policy allows post-copy",
     .query = Query::policy},
    {.key = "migration-failure/source-pod",
     .fix = "migrate a VM before its pod is deleted, and check the load on virt-handler and "
            "virt-api, which delayed the end of the migration"},
    {.key = "unknown"},
});

}  // namespace

std::span<const Cause> end_causes() {
    return end_rows;
}

}  // namespace scout::migration::remedy
