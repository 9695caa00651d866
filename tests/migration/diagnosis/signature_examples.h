// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string_view>

#include "migration/diagnosis/evidence.h"

/// A report for each row and each phrase of signatures.cpp, with the cause that it alone gives.
namespace scout::migration::signatures_test {

struct ExamplePlace {
    EvidenceObject object;
    EvidenceSource source;
};

struct Example {
    ExamplePlace place;
    std::string_view reason;
    std::string_view message;
    std::string_view cause;
};

inline constexpr ExamplePlace pod_status{EvidenceObject::pod, EvidenceSource::status};
inline constexpr ExamplePlace pod_condition{EvidenceObject::pod, EvidenceSource::condition};
inline constexpr ExamplePlace pod_event{EvidenceObject::pod, EvidenceSource::event};
inline constexpr ExamplePlace node_event{EvidenceObject::node, EvidenceSource::event};
inline constexpr ExamplePlace node_condition{EvidenceObject::node, EvidenceSource::condition};
inline constexpr ExamplePlace vmi_event{EvidenceObject::vmi, EvidenceSource::event};
inline constexpr ExamplePlace vmi_condition{EvidenceObject::vmi, EvidenceSource::condition};
inline constexpr ExamplePlace vm_condition{EvidenceObject::vm, EvidenceSource::condition};
inline constexpr ExamplePlace migration_event{EvidenceObject::migration, EvidenceSource::event};
inline constexpr ExamplePlace migration_condition{EvidenceObject::migration,
                                                  EvidenceSource::condition};
inline constexpr ExamplePlace attachment_event{EvidenceObject::attachment_pod,
                                               EvidenceSource::event};
inline constexpr ExamplePlace failure{EvidenceObject::migration, EvidenceSource::failure_reason};

inline constexpr auto end_examples = std::to_array<Example>({
    {pod_status, "Evicted", "Usage of EmptyDir volume \"private\" exceeds the limit \"1Mi\".",
     "own-limit"},
    {pod_status, "Evicted", "Container compute exceeded its local ephemeral storage limit \"50M\".",
     "own-limit"},
    {pod_event, "Evicted",
     "Pod ephemeral local storage usage exceeds the total limit of containers 50M.", "own-limit"},
    {pod_event, "Evicted", "Pod local ephemeral storage usage exceeds the total limit",
     "own-limit"},
    {pod_condition, "TerminationByKubelet", "The node was low on resource: memory.",
     "node-pressure"},
    {pod_status, "Evicted", "The node had condition: [DiskPressure].", "node-pressure"},
    {pod_event, "Evicted", "words of a later kubelet", "node-pressure"},
    {pod_status, "NodeShutdown", "Pod was rejected as the node is shutting down.", "node-shutdown"},
    {pod_status, "Terminated", "Pod was terminated in response to imminent node shutdown.",
     "node-shutdown"},
    {pod_status, "Preempting", "Preempted in order to admit critical pod", "preemption"},
    {pod_status, "NodeAffinity", "Pod was rejected: Predicate NodeAffinity failed",
     "kubelet-readmission"},
    {pod_status, "NodeLost", "Node n1 which was running pod a is unresponsive", "node-removed"},
    {pod_condition, "EvictionByEvictionAPI", "Eviction API: evicting", "api-eviction"},
    {pod_condition, "PreemptionByScheduler", "preempting to accommodate a higher priority pod",
     "preemption"},
    {pod_condition, "TerminationByKubelet",
     "Pod was preempted by Kubelet to accommodate a critical pod.", "preemption"},
    {pod_condition, "DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint",
     "taint"},
    {pod_condition, "DeletionByDeviceTaintManager",
     "Device Taint manager: deleting due to NoExecute taint", "taint"},
    {pod_condition, "DeletionByPodGC", "PodGC: node no longer exists", "node-removed"},
    {pod_condition, "DeletionByPodGC", "PodGC: node is out of service", "garbage-collection"},
    {pod_condition, "TerminationByKubelet",
     "Pod was terminated in response to imminent node shutdown.", "node-shutdown"},
    {pod_event, "Preempted", "Preempted by pod 1a2b on node n1", "preemption"},
    {pod_event, "TaintManagerEviction", "Cancelling deletion of Pod shop/a", "unknown"},
    {pod_event, "TaintManagerEviction", "Marking for deletion Pod shop/a", "taint"},
    {pod_event, "Killing", "Container compute failed liveness probe", "liveness"},
    {pod_event, "Unhealthy", "Liveness probe failed: timeout", "liveness"},
    {pod_event, "NodeShutdown", "Pod was rejected as the node is shutting down.", "node-shutdown"},
    {node_event, "EvictionThresholdMet", "Attempting to reclaim memory", "node-pressure"},
    {node_event, "EvictionThresholdMet", "words of a later kubelet", "node-pressure"},
    {node_event, "SystemOOM", "System OOM encountered, victim process: qemu-kvm, pid: 7",
     "node-pressure"},
    {node_event, "NodeShutdown", "Shutdown manager detected shutdown cancellation", "unknown"},
    {node_event, "NodeShutdown", "Shutdown manager detected shutdown event", "node-shutdown"},
    {node_event, "RemovingNode", "Node n1 event: Removing Node n1 from Controller", "node-removed"},
    {node_event, "Rebooted", "Node n1 has been rebooted, boot id: 4d2c", "unknown"},
    {node_condition, "KubeletNotReady", "node is shutting down", "node-shutdown"},
    {vmi_event, "SyncFailed", "VMI is irrecoverable due to failed post-copy migration",
     "migration-failure"},
    {vmi_event, "Migrated", "The VirtualMachineInstance migrated to unknown host.",
     "migration-failure"},
    {vmi_event, "Migrated", "The VirtualMachineInstance's domain was never observed on the target",
     "migration-failure"},
    {vmi_condition, "Synchronized", "VMI is irrecoverable due to failed post-copy migration",
     "migration-failure"},
    {vmi_condition, "Synchronized", "failed to render launch manifest", "start-failure"},
    {vmi_event, "SyncFailed", "server error. command SyncVMI failed", "start-failure"},
    {vm_condition, "Failure", "Failure while starting VMI", "start-failure"},
    {pod_event, "FailedMount", "MountVolume.SetUp failed for volume \"disk\"", "start-failure"},
});

inline constexpr auto move_examples = std::to_array<Example>({
    {failure, "", "Live migration is not completed after 300 seconds and has been aborted",
     "timeout"},
    {failure, "", "Live migration stuck for 151 seconds and has been aborted", "timeout"},
    {failure, "", "Unsafe migration: Migration without shared storage is unsafe", "volume"},
    {failure, "", "Volume migration cannot be performed", "volume"},
    {failure, "", "Cannot access storage file 'disk.img': No such file or directory", "volume"},
    {failure, "", "Cannot access backing file 'base.img' of storage file 'disk.qcow2'", "volume"},
    {failure, "", "Failed to get \"write\" lock", "volume"},
    {failure, "", "migration of disk vda failed: No space left on device", "volume"},
    {failure, "", "migration of disk vda failed: Input/output error", "volume"},
    {failure, "", "the destination volume is smaller than the source volume", "volume"},
    {failure, "", "cannot migrate domain with I/O error", "volume"},
    {failure, "", "job 'migration out' failed due to I/O error", "volume"},
    {failure, "", "Could not open '/disks/root.img': Permission denied", "volume"},
    {failure, "", "job 'migration out' failed in post-copy phase", "post-copy-failed"},
    {failure, "", "Postcopy is not supported: Userfaultfd not available", "post-copy-unsupported"},
    {failure, "", "failed to wait for host-devices detach, timeout reached", "device-not-released"},
    {failure, "", "internal error: Attempt to migrate guest to the same host 0300", "same-host"},
    {failure, "", "Target network card MTU 1400 does not match source 1500", "device-refused"},
    {failure, "", "Target device PCI address 0000:02:00.0 does not match source 0000:03:00.0",
     "device-refused"},
    {failure, "", "job 'migration out' failed: Channel error: Input/output error", "network"},
    {failure, "", "QEMU closed the monitor: load of migration failed: Input/output error",
     "network"},
    {failure, "", "Cannot migrate empty or read-only disk sda", "volume"},
    {failure, "", "TLS handshake failed", "network"},
    {failure, "", "x509: certificate has expired", "network"},
    {failure, "", "remote error: tls: bad certificate", "network"},
    {migration_event, "FailedMigration", "Migration failed: it is being canceled", "cancelled"},
    {migration_event, "SuccessfulDelete", "migration canceled and pod shop/a is deleted",
     "cancelled"},
    {migration_condition, "migrationAbortRequested", "", "cancelled"},
    {migration_event, "FailedMigration", "Migration failed vmi shutdown during migration.",
     "vm-stopped"},
    {migration_event, "FailedMigration", "Migration failed because vmi does not exist.",
     "vm-stopped"},
    {migration_event, "FailedMigration",
     "VMI is not eligible for migration because another migration job is in progress.",
     "another-migration"},
    {pod_status, "OOMKilled", "container compute exited with code 137", "target-pod-died"},
    {pod_status, "Evicted", "The node was low on resource: memory.", "target-pod-died"},
    {pod_event, "Preempted", "Preempted by pod 1a2b on node n2", "target-pod-died"},
    {pod_condition, "DisruptionTarget", "Eviction API: evicting", "target-pod-died"},
    {pod_status, "OutOfmemory", "Pod was rejected: Node didn't have enough resource: memory",
     "target-pod-died"},
    {migration_event, "FailedMigration",
     "Migration failed because target attachment pod shutdown during migration", "volume"},
    {migration_event, "FailedMigration", "Migration timeout waiting for utility volumes to detach",
     "volume"},
    {vmi_event, "FailedCreate", "Error creating pod: pods \"a\" is forbidden: exceeded quota: q",
     "quota"},
    {vmi_event, "FailedCreate", "Error creating pod: pods \"a\" is forbidden: failed quota: q",
     "quota"},
    {migration_condition, "migrationRejectedByResourceQuota", "", "quota"},
    {vmi_event, "FailedCreate", "Error creating pod: admission webhook \"w\" denied the request",
     "target-pod-rejected"},
    {vmi_event, "FailedCreate", "failed to create target pod for vmi shop/web",
     "target-pod-rejected"},
    {pod_event, "FailedScheduling", "0/3 nodes are available: 2 Insufficient memory.",
     "no-node-fits"},
    {vmi_event, "NoSuitableNodesForHostModelMigration",
     "Migration cannot proceed since no node is suitable", "no-node-fits"},
    {migration_event, "SuccessfulDelete", "unschedulable pod shop/a was deleted", "no-node-fits"},
    {migration_condition, "migrationTargetPodUnschedulable", "", "no-node-fits"},
    {pod_event, "FailedAttachVolume", "Multi-Attach error for volume \"pv\"", "volume"},
    {pod_event, "FailedMapVolume", "MapVolume.SetUpDevice failed for volume \"pv\"", "volume"},
    {pod_event, "FailedMount", "MountVolume.SetUp failed for volume \"pv\"", "volume"},
    {attachment_event, "FailedAttachVolume", "Multi-Attach error for volume \"pv\"", "volume"},
    {vmi_event, "FailedCreate", "Error creating attachment pod: forbidden", "volume"},
    {pod_event, "FailedCreatePodSandBox", "failed to setup network for sandbox \"1a2b\"",
     "network"},
    {pod_event, "Failed", "Failed to pull image \"launcher\": not found", "target-pod-not-started"},
    {pod_event, "BackOff", "Back-off pulling image \"launcher\"", "target-pod-not-started"},
    {pod_event, "FailedCreatePodSandBox", "Failed to create pod sandbox: no space left",
     "target-pod-not-started"},
    {pod_event, "Failed", "Error: failed to create containerd task", "target-pod-not-started"},
    {migration_event, "SuccessfulDelete", "pending pod shop/a was deleted",
     "target-pod-not-started"},
    {vmi_event, "SyncFailed", "failed to mount hotplug volumes: no such device", "volume"},
    {vmi_event, "SyncFailed", "failed to handle post sync migration proxy: no port", "network"},
    {vmi_event, "SyncFailed", "failed to configure vmi network for migration target: no link",
     "network"},
    {failure, "", "Target pod is down", "target-pod-died"},
    {migration_event, "FailedMigration",
     "Migration failed because target pod shutdown during migration", "target-pod-died"},
    {migration_event, "FailedMigration",
     "Migration target pod was removed during active migration.", "target-pod-died"},
    {failure, "", "dial tcp 192.0.2.1:49152: connect: connection timed out", "network"},
    {failure, "", "Live migration has been aborted", "timeout"},
    {failure, "", "Live migration aborted", "timeout"},
    {failure, "", "operation aborted: migration out: canceled by client", "timeout"},
    {failure, "", "internal error: client socket is closed", "network"},
    {failure, "", "End of file while reading data: Input/output error", "network"},
    {failure, "", "Cannot recv data: Connection reset by peer", "network"},
    {failure, "", "Cannot write data: Broken pipe", "network"},
    {failure, "", "connection closed due to keepalive timeout", "network"},
    {failure, "", "operation failed: Lost connection to destination host", "network"},
    {failure, "", "Unable to write to socket: Connection timed out", "network"},
    {failure, "", "Unable to read from socket: No route to host", "network"},
    {failure, "", "Failed to connect socket to 'proxy.sock': Connection refused", "network"},
    {failure, "", "unable to connect to server at 'n2:49152'", "network"},
    {failure, "", "dial tcp: connect: no route to host", "network"},
    {failure, "", "dial tcp: connect: connection refused", "network"},
    {failure, "", "dial tcp: i/o timeout", "network"},
    {migration_event, "FailedHandOver", "Failed to set MigrationStat in VMI status.", "hand-over"},
    {failure, "", "guest CPU doesn't match specification: extra features: vmx", "cpu-refused"},
    {vmi_condition, "Unschedulable", "0/3 nodes are available: 3 Insufficient memory.",
     "no-node-fits"},
    {vmi_condition, "Synchronized FailedCreate", "pods \"a\" is forbidden: exceeded quota: q",
     "quota"},
    {vmi_condition, "Synchronized FailedPvcNotFound", "PVC shop/disk does not exist", "unknown"},
});

}  // namespace scout::migration::signatures_test
