// SPDX-License-Identifier: Apache-2.0
// Why a migration failed or hangs. The message of a row with a summary decides the cause. Other
// rows give the fix for a cause that the diagnosis has found.
#include <array>
#include <span>

#include "migration/remedy/causes.h"

namespace scout::migration::remedy {
namespace {

constexpr auto migration_rows = std::to_array<Cause>({
    {.key = "unknown",
     .fix = "read the logs of both launcher pods and of virt-handler on both nodes; Events last "
            "one hour"},
    {.key = "no-node-fits",
     .fix = "free capacity on a node, or remove what excludes it; for the reasons by node",
     .query = Query::where},
    {.key = "quota",
     .fix = "raise the quota, because a migration needs a second launcher pod",
     .query = Query::describe_quota},
    {.key = "target-pod-rejected",
     .fix = "change the admission policy or webhook that the message names, so that it admits the "
            "pod"},
    {.key = "volume",
     .fix = "check the volume in its storage system, which must attach it to both nodes at once, "
            "and its CSI driver on [{node}|the target node]"},
    {.key = "target-pod-not-started",
     .fix = "check the image registry, the container runtime and the kubelet of the target node"},
    {.key = "hand-over",
     .fix = "read virt-controller's log, and look for a webhook that rejects updates of the VMI; "
            "KubeVirt retries without a timeout"},
    {.key = "cpu-refused",
     .fix =
         "migrate to a node with the source's CPU, or restart the VM with a CPU model that all "
         "nodes have (domain.cpu.model, or cpuModel of the KubeVirt object); to compare the nodes",
     .query = Query::where,
     .restarts = true,
     .without_restart = "find or add a node with the source's CPU"},
    {.key = "device-refused",
     .fix = "compare the launcher images, kernels and devices of both nodes; if no node matches "
            "the source, only a restart moves the VM",
     .restarts = true,
     .without_restart = "compare the launcher images, kernels and devices of both nodes"},
    {.key = "network",
     .fix =
         "check the migration network, firewalls and virt-handler's certificates in virt-handler's "
         "log on both nodes; the target pod's log shows whether QEMU crashed instead"},
    {.key = "timeout"},
    {.key = "target-pod-died",
     .fix = "read the target pod's log and check its node, then migrate again"},
    {.key = "cancelled",
     .fix = "migrate again if still needed; the API server's audit log shows who deleted the "
            "migration"},
    {.key = "vm-stopped", .fix = "find out why the VM stopped", .query = Query::why},
    {.key = "another-migration", .fix = "wait for the other migration to end, then migrate again"},
    {.key = "waiting", .fix = "wait"},
    {.key = "cancelled-by-virt-scout"},
    {.key = "post-copy-failed",
     .fix = "repair the migration network, or turn allowPostCopy off; restart the VM if it is down "
            "or paused",
     .restarts = true,
     .without_restart = "repair the migration network, or turn allowPostCopy off"},

    // libvirt's and QEMU's checks of a migration
    {.key = "post-copy-unsupported",
     .summary = "the target cannot use userfaultfd, which post-copy needs",
     .fix =
         "let the launcher use userfaultfd on the target (the sysctl vm.unprivileged_userfaultfd, "
         "and KubeVirt's seccompConfiguration), or turn allowPostCopy off"},
    {.key = "device-not-released",
     .summary = "the guest did not release an SR-IOV device",
     .fix = "check that the guest runs and supports PCI hot-unplug, and that its driver releases "
            "the device; then migrate again"},
    {.key = "same-host",
     .summary = "the source and the target have the same system UUID",
     .fix = "give each node its own system UUID in its firmware or hypervisor; compare "
            "status.nodeInfo.systemUUID of the nodes"},
    {.key = "cpu-refused/extra-features",
     .fix = "if other nodes reject it too, restart the VM; an extra feature usually comes from the "
            "launcher version, not from the node",
     .restarts = true,
     .without_restart = "find or add a node with the source's CPU"},
    {.key = "cpu-refused/invariant-tsc",
     .summary = "the guest has an invariant TSC without a fixed frequency",
     .fix = "remove the CPU feature invtsc, or require it in domain.cpu.features so that KubeVirt "
            "fixes the TSC frequency, and restart the VM",
     .is_own = true,
     .restarts = true},
    {.key = "cpu-refused/nested",
     .fix = "give all nodes the same kernel, microcode and kvm module parameters (nested), or "
            "disable the feature vmx or svm in domain.cpu.features and restart the VM",
     .restarts = true,
     .without_restart = "give all nodes the same kernel, microcode and kvm module parameters"},
    {.key = "cpu-refused/pinning",
     .summary = "the VM's dedicated CPUs do not fit those of the target",
     .fix = "migrate to a node with the source's NUMA layout and the same cpuManagerPolicy and "
            "topologyManagerPolicy"},
    {.key = "device-refused/mtu",
     .summary = "a device on the target differs from the source's",
     .fix = "give the network on the target the MTU that the VM started with, in the "
            "NetworkAttachmentDefinition, the bridge or the CNI plugin; if the new MTU is "
            "intended, only a restart moves the VM",
     .restarts = true,
     .without_restart = "give the network on the target the MTU that the VM started with"},
    {.key = "device-refused/differs",
     .summary = "a device on the target differs from the source's",
     .fix = "undo the difference that the message names, which can come from a hotplug, a hook "
            "sidecar or a new launcher version; otherwise only a restart moves the VM",
     .restarts = true,
     .without_restart = "undo the difference that the message names"},
    {.key = "volume/io-error",
     .summary = "a disk of the VM has an I/O error",
     .fix = "restore the storage, or enlarge the claim if its volume is full; then unpause the VM "
            "and migrate again"},
    {.key = "device-refused/virtiofs",
     .summary = "the VM's virtiofs filesystem cannot migrate",
     .fix = "upgrade KubeVirt to a version that migrates virtiofs, or attach the volume as a disk "
            "instead; then restart the VM",
     .is_own = true,
     .restarts = true},
    {.key = "device-refused/host-device",
     .summary = "a host device of the VM cannot migrate",
     .fix = "remove the host device or GPU and restart the VM, or plan for its downtime",
     .is_own = true,
     .restarts = true},
    {.key = "device-refused/feature-gate",
     .summary = "the migration needs a feature gate",
     .fix = "add [{name}|the gate] to developerConfiguration.featureGates of the KubeVirt object, "
            "and take it out of disabledFeatureGates"},
    {.key = "device-refused/blocker",
     .summary = "QEMU or libvirt cannot migrate a device of the VM",
     .fix = "remove the device that the message names from the VM or from its hook sidecar, and "
            "restart the VM",
     .is_own = true,
     .restarts = true},
    {.key = "volume/tpm",
     .summary = "the TPM's state could not be migrated",
     .fix =
         "set vmStateStorageClass of the KubeVirt object to a class with Filesystem volumes that "
         "the launcher's user can write and lock, and read swtpm's error in the target pod's log"},
    {.key = "volume/block-job",
     .summary = "a backup, a snapshot or a disk copy holds a disk",
     .fix = "let the backup or the disk copy end, and remove snapshots that were made with virsh; "
            "then migrate again"},
    {.key = "another-migration/lock",
     .summary = "another libvirt job holds the VM",
     .fix = "wait for the job that the message names; if it never ends, QEMU hangs, often on its "
            "storage, and only a restart releases it",
     .restarts = true,
     .without_restart = "wait for the job that the message names, and check the VM's storage"},
    {.key = "volume/too-small",
     .summary = "the destination volume is too small or full",
     .fix = "enlarge the destination's claim, or migrate to a larger one; a Filesystem volume "
            "needs room for its own overhead (filesystemOverhead of the CDI object)"},
    {.key = "volume/size",
     .summary = "a disk has another size on the target",
     .fix =
         "give the destination exactly the source's size and volumeMode; if the disk is a "
         "cloud-init, ConfigMap or Secret disk or a containerDisk, undo the change of its content"},
    {.key = "volume/locked",
     .summary = "another process holds the lock of a disk",
     .fix = "end the other use of the disk, or set shareable on it in every VM that shares it, "
            "which corrupts it unless the guests coordinate their writes; on NFS, use version 4 "
            "with working locks",
     .lookup = Lookup::disk_users},
    {.key = "volume/access",
     .summary = "QEMU on the target could not open a disk",
     .fix = "check that the file exists on the target, and that its owner, mode and SELinux label "
            "let the launcher's user (107) write it; for a Block volume, set "
            "device_ownership_from_security_context in the container runtime"},
    {.key = "volume/cache",
     .summary = "libvirt does not migrate a disk with a host cache",
     .fix = "set cache: none on the VM's disks, which needs storage with direct I/O, and restart "
            "the VM",
     .lookup = Lookup::volume_kind,
     .is_own = true,
     .restarts = true},
    {.key = "volume/not-shared",
     .summary = "libvirt could not migrate a disk of the VM",
     .fix =
         "libvirt does not regard the disk as safely shared; use a Block volume, or a shared "
         "filesystem that libvirt knows, such as NFS. Set migrations.unsafeMigrationOverride only "
         "if both nodes really see one coherent filesystem, because it otherwise corrupts the disk",
     .lookup = Lookup::volume_kind,
     .is_own = true},
    {.key = "volume/read-only",
     .summary = "libvirt cannot copy an empty or read-only disk",
     .fix = "eject or remove that CD-ROM or read-only disk, or keep it on a ReadWriteMany claim so "
            "that it needs no copy",
     .is_own = true},
    {.key = "volume/hotplug-image",
     .summary = "a hotplugged volume has no disk image on the target",
     .fix = "if the disk moves to a new claim, KubeVirt has not created its image there: use a "
            "blank DataVolume or a Block volume as the destination, or update KubeVirt; otherwise "
            "check that both nodes mount the same filesystem"},
    {.key = "volume/not-prepared",
     .summary = "the target lacks a disk that libvirt is to copy",
     .fix = "keep the disk on a ReadWriteMany claim so that it needs no copy, or create its image "
            "on the destination first; virt-handler's log on the target shows why KubeVirt did not",
     .lookup = Lookup::volume_kind,
     .is_own = true},
    {.key = "volume/copy",
     .summary = "libvirt could not migrate a disk of the VM",
     .fix = "check the destination's volume and the connection for the disk copy in the target "
            "pod's log; a disk on a ReadWriteMany claim needs no copy"},
    {.key = "volume/single-node",
     .fix = "the volume must attach to both nodes at once, so move the disk to a kind of volume "
            "that can; keep the source's VolumeAttachment, because the guest uses it",
     .lookup = Lookup::volume_kind},
    {.key = "volume/utility",
     .fix = "finish the backup or memory dump that uses the volume, or raise "
            "migrations.utilityVolumesTimeout of the KubeVirt object"},
    {.key = "target-pod-died/memory",
     .summary = "the target could not allocate or lock the guest's memory",
     .fix = "free memory or huge pages on the target's NUMA nodes, or raise "
            "additionalGuestMemoryOverheadRatio of the KubeVirt object"},
    {.key = "post-copy-unsupported/combination",
     .summary = "QEMU cannot combine post-copy with the VM's other settings",
     .fix = "turn allowPostCopy off for this VM with a MigrationPolicy"},
    {.key = "network/stale-state",
     .summary = "virt-handler skipped the target pod's network setup",
     .fix = "migrate to another node, because virt-handler keeps its network state by VMI, and "
            "probably still has that of an earlier pod on [{node}|the target]"},
    {.key = "network/tls",
     .fix = "compare the clocks of both nodes, and check that both virt-handlers have current "
            "certificates from the same kubevirt-ca (certificateRotateStrategy of the KubeVirt "
            "object)"},
    {.key = "network/unreachable",
     .fix = "let the virt-handler pods of both nodes reach each other: check firewalls and "
            "NetworkPolicies, and the migration network's VLAN, MTU and addresses if "
            "migrations.network of the KubeVirt object names one"},
    {.key = "no-node-fits/host-model",
     .fix =
         "add a node with the source's CPU, or set a model that all nodes have in domain.cpu.model "
         "or in cpuModel of the KubeVirt object, and restart the VM; for the reasons by node",
     .query = Query::where,
     .restarts = true,
     .without_restart = "add a node with the source's CPU"},
    {.key = "no-node-fits/resource",
     .fix = "free [{name}|capacity] on another node or add a node, because the target pod needs "
            "all of the VM's requests while the source still runs; for the reasons by node",
     .query = Query::where},
    {.key = "no-node-fits/volume",
     .fix = "move the disk to storage that another node can reach, or let its storage system serve "
            "that node; for the reasons by node",
     .query = Query::where},
    {.key = "no-node-fits/selector",
     .fix = "make another node available that has the labels which the target pod selects, or "
            "widen the VM's nodeSelector or affinity; CPU labels come from its CPU model, and "
            "host-model demands the CPU of its first node; for the reasons by node",
     .query = Query::where},
});

}  // namespace

std::span<const Cause> migration_causes() {
    return migration_rows;
}

}  // namespace scout::migration::remedy
