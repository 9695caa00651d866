// SPDX-License-Identifier: Apache-2.0
// Why a VM, a disk or a launcher pod does not come up. Unless they begin with "spec", the settings
// of the KubeVirt object are under spec.configuration, and those of the CDI object under
// spec.config.
#include <array>
#include <span>

#include "migration/remedy/causes.h"

namespace scout::migration::remedy {
namespace {

constexpr auto start_rows = std::to_array<Cause>({
    // The API server refuses an object
    {.key = "quota/limits",
     .summary = "a ResourceQuota that demands requests or limits",
     .fix = "set the requests and limits that the message lists in the VM's domain.resources, or "
            "give the namespace a LimitRange with defaults; helper containers take theirs from "
            "supportContainerResources of the KubeVirt object, and CDI's pods from "
            "podResourceRequirements of the CDI object"},
    {.key = "quota",
     .summary = "a full ResourceQuota",
     .fix = "raise the namespace's ResourceQuota[ {name}], or free some of it; it also counts the "
            "launcher's memory overhead and CDI's temporary claims"},
    {.key = "webhook/certificate",
     .summary = "an admission webhook with a wrong certificate",
     .fix = "renew the certificate of the webhook[ {name}] or the caBundle in its configuration, "
            "and compare the nodes' clocks"},
    {.key = "webhook",
     .summary = "an admission webhook that does not answer",
     .fix = "restore the service behind the webhook[ {name}], and let the API server reach its "
            "port; if its product was uninstalled, delete the webhook's configuration"},
    {.key = "refused/feature-gate",
     .summary = "a feature that KubeVirt has switched off",
     .fix = "add the gate that the message names to developerConfiguration.featureGates of the "
            "KubeVirt object and take it out of disabledFeatureGates, or remove the feature from "
            "the VM"},
    {.key = "refused/mac",
     .summary = "a MAC address that is taken",
     .fix = "give the interface another macAddress or none, or remove the address from the VM that "
            "has it; if the pool is full, widen KubeMacPool's range"},
    {.key = "refused/pod-bridge",
     .summary = "a bridge binding that KubeVirt does not permit",
     .fix = "use the masquerade binding, or set network.permitBridgeInterfaceOnPodNetwork of the "
            "KubeVirt object"},
    {.key = "refused/limit-range",
     .summary = "a pod that a LimitRange refuses",
     .fix = "widen the namespace's LimitRange, or fit the pod to it: domain.resources of the VM "
            "for compute, supportContainerResources of the KubeVirt object for helper containers "
            "and hotplug pods, and podResourceRequirements of the CDI object for CDI's pods"},
    {.key = "refused/above-limit",
     .summary = "a pod that requests more than its own limit",
     .fix = "raise or remove that limit in the VM's domain.resources; if the VM has none, it is a "
            "LimitRange's default or in supportContainerResources of the KubeVirt object. A "
            "developerConfiguration.memoryOvercommit below 100 there raises the memory request"},
    {.key = "refused/clone",
     .summary = "a clone from another namespace that is not authorised",
     .fix = "let the VM's ServiceAccount (default, unless it has a serviceAccount volume) create "
            "datavolumes/source in the source's namespace, with a RoleBinding there"},
    {.key = "refused",
     .summary = "a request that an admission webhook denies",
     .fix =
         "correct what the message of the webhook[ {name}] names, or exempt the VM from its policy",
     .is_general = true},
    {.key = "pod-security/scc",
     .summary = "a pod that no SecurityContextConstraints admit",
     .fix = "let the ServiceAccount that creates the pod (for a launcher, kubevirt-controller in "
            "KubeVirt's namespace) use an SCC that allows what the message lists, with oc adm "
            "policy add-scc-to-user, or remove the feature that needs the privilege"},
    {.key = "pod-security",
     .summary = "a pod that the namespace's security policy refuses",
     .fix = "let the namespace admit the pod, with its label pod-security.kubernetes.io/enforce or "
            "an SCC, or remove the feature that needs the privilege; a missing seccomp profile is "
            "set by seccompConfiguration of the KubeVirt object"},
    {.key = "no-pod/reference",
     .summary = "a class or account that does not exist",
     .fix =
         "create [{name}|the object that the message names], or correct the VM's priorityClassName "
         "or serviceAccount volume, or defaultRuntimeClass of the KubeVirt object"},
    {.key = "no-pod/label",
     .summary = "a name that is not valid in a pod",
     .fix = "shorten the name or label that the message names to 63 valid characters; KubeVirt "
            "derives labels and container names from the names of the VM and its volumes"},
    {.key = "no-pod/binding",
     .summary = "a network binding that KubeVirt does not know",
     .fix = "register the plugin[ {name}] under network.binding of the KubeVirt object, or correct "
            "the interface's binding"},
    {.key = "no-pod/tsc",
     .summary = "a TSC frequency that no node reports",
     .fix = "let KubeVirt label a node with its TSC frequency, set "
            "developerConfiguration.minimumClusterTSCFrequency of the KubeVirt object, or remove "
            "invtsc and Hyper-V reenlightenment from the VM"},
    {.key = "not-started/guaranteed",
     .summary = "dedicated CPUs in a pod that is not Guaranteed",
     .fix = "make requests equal to limits in every container of the launcher, including injected "
            "sidecars and supportContainerResources of the KubeVirt object"},
    {.key = "no-vmi/instancetype",
     .summary = "an instance type or preference that cannot be applied",
     .fix = "create the instance type or preference, or correct its name, kind and revisionName in "
            "the VM; remove CPU and memory settings from the VM that the instance type sets, and "
            "meet the preference's requirements"},
    {.key = "no-pod/state-lost",
     .summary = "a lost volume with the VM's TPM or EFI state",
     .fix = "restore the PersistentVolume of the claim persistent-state-for-…; a new claim lacks "
            "the TPM's keys, so an encrypted guest would need its recovery key"},
    {.key = "no-pod/state-class",
     .summary = "no storage for the VM's TPM or EFI state",
     .fix = "set vmStateStorageClass of the KubeVirt object to a class that offers Filesystem "
            "volumes, with an access mode in its StorageProfile that the driver supports; then "
            "delete the claim persistent-state-for-… if it was never bound"},

    // Volumes
    {.key = "volume-in-use",
     .summary = "a volume that is still attached to another node",
     .fix = "make sure that nothing on the other node uses the volume any more, then delete that "
            "node's VolumeAttachment; if a VM still runs there, both would write to the disk",
     .lookup = Lookup::disk_users},
    {.key = "volume/secret",
     .summary = "a Secret that does not exist",
     .fix = "create the Secret[ {name}][ in the namespace {ns}], or correct its name in the VM"},
    {.key = "volume/config-map",
     .summary = "a ConfigMap that does not exist",
     .fix = "create the ConfigMap[ {name}][ in the namespace {ns}], or correct its name in the VM"},
    {.key = "volume/no-driver",
     .summary = "a CSI driver that does not run on the node",
     .fix = "make the node plugin of the CSI driver[ {name}] run[ on {node}]: check its "
            "DaemonSet's tolerations and selector, and its path of the kubelet's directory"},
    {.key = "volume/replica-tags",
     .summary = "a Longhorn volume whose tags match no disk",
     .fix = "tag Longhorn's nodes and disks as the volume's nodeSelector and diskSelector demand, "
            "or use a storage class without those selectors"},
    {.key = "volume/replica-space",
     .summary = "a Longhorn volume that fits on no disk",
     .fix = "add or free space on Longhorn's disks, or use a smaller volume; the limits are its "
            "settings storage-over-provisioning-percentage (on Harvester, overcommit-config) and "
            "storage-minimal-available-percentage, and each disk's storageReserved"},
    {.key = "volume/replicas",
     .summary = "a Longhorn volume whose replicas cannot be placed",
     .fix =
         "make enough of Longhorn's nodes and disks ready and schedulable, or lower the volume's "
         "numberOfReplicas, which costs redundancy; see also its dataLocality, and the settings "
         "replica-soft-anti-affinity and allow-volume-creation-with-degraded-availability"},
    {.key = "volume/backing-image",
     .summary = "a Longhorn backing image that is not ready",
     .fix = "let the BackingImage finish its download or copy; if all its copies have failed, "
            "repair its source or upload the image again"},
    {.key = "volume/leftover-migration",
     .summary = "a Longhorn volume with the remains of a migration",
     .fix = "if the volume stays like this, make sure that no VM runs on it, then set "
            "status.currentMigrationNodeID of Longhorn's Volume to an empty string (kubectl patch "
            "with --subresource status); take a backup first if you can, because Longhorn does not "
            "check this edit, and it can damage a volume that is still migrating"},
    {.key = "volume/faulted",
     .summary = "a Longhorn volume without a healthy replica",
     .fix = "bring back a node or disk that has a replica, and salvage the volume in Longhorn (its "
            "setting auto-salvage); otherwise restore a backup"},
    {.key = "volume/multipath",
     .summary = "a device that something on the node holds",
     .fix = "blacklist the storage system's devices in /etc/multipath.conf[ on {node}], or turn "
            "multipathd off if nothing needs it"},
    {.key = "volume/client",
     .summary = "a storage client that does not work on the node",
     .fix = "install and start the client[ on {node}]: open-iscsi with iscsid, the NFS utilities, "
            "or the kernel module that the message names; if it is installed, check iSCSI's route "
            "to its target and its iface entries, or the kernel's support for the NFS version"},
    {.key = "volume/nfs",
     .summary = "an NFS server that refuses or does not answer",
     .fix = "let [{node}|the node] reach the NFS server and add it to the export; with Longhorn, "
            "check the volume's share-manager pod",
     .lookup = Lookup::volume_kind},
    {.key = "volume/filesystem",
     .summary = "a filesystem that is damaged or that the node cannot mount",
     .fix = "read the kernel's log[ on {node}]; unknown features need a newer kernel. If it shows "
            "damage, take a snapshot of the volume, then repair it with fsck or xfs_repair while "
            "nothing uses it"},
    {.key = "volume/pending-operation",
     .summary = "a CSI operation that hangs",
     .fix = "check that [{node}|the node] reaches the storage system and that it is healthy, then "
            "replace the CSI plugin's pod that holds the operation; with rbd-nbd or FUSE mounts, "
            "that interrupts the node's other volumes"},
    {.key = "volume/host-path",
     .summary = "a path that the node lacks",
     .fix = "create the path[ on {node}], or keep the VM on the node that has it"},
    {.key = "volume/stale-mount",
     .summary = "a block volume with a stale mount",
     .fix = "while no pod[ on {node}] uses the volume, unmount its leftovers under "
            "/var/lib/kubelet/plugins/kubernetes.io/csi/volumeDevices, so that the next pod stages "
            "it again"},
    {.key = "disk-not-ready/mode",
     .summary = "a kind of volume that the driver does not offer",
     .fix = "create the disk with an access mode and a volumeMode that its driver supports, and "
            "correct claimPropertySets in the class's StorageProfile",
     .lookup = Lookup::volume_kind},
    {.key = "volume",
     .summary = "a volume that cannot be attached or mounted",
     .fix = "check the volume[ {name}] in its storage system, and the logs of its CSI driver's "
            "attacher and node plugin[ on {node}]",
     .lookup = Lookup::storage,
     .is_general = true},

    // The pod's network
    {.key = "pod-network/addresses",
     .summary = "an address pool that is used up",
     .fix = "widen the IPAM range of the network[ {name}], or release the addresses of pods that "
            "no longer exist (whereabouts' IPPool, or /var/lib/cni/networks[ on {node}])"},
    {.key = "pod-network/plugin",
     .summary = "a CNI plugin that is not installed",
     .fix = "install the CNI plugin[ {name}][ on {node}], in the directory that Multus and the "
            "container runtime search (binDir), or correct the type in the "
            "NetworkAttachmentDefinition"},
    {.key = "pod-network/link",
     .summary = "a bridge or interface that the node lacks",
     .fix = "create the bridge or uplink of the network[ {name}][ on {node}] (a "
            "NodeNetworkConfigurationPolicy, or Harvester's VlanConfig), or correct its name in "
            "the NetworkAttachmentDefinition"},
    {.key = "pod-network/token",
     .summary = "a CNI plugin that the API server rejects",
     .fix = "replace the pod of Multus or of the CNI plugin[ on {node}], so that it renews its "
            "token, and check its RBAC"},
    {.key = "pod-network/ovn",
     .summary = "a port that OVN does not bind to the node",
     .fix =
         "check ovn-controller[ on {node}] and its connection to OVN's databases; for a migration, "
         "the CNI's controller must first allow the port on both nodes, and a Kube-OVN that skips "
         "Pending migrations needs an update or a VM without hotplugged volumes"},
    {.key = "pod-network/dhcp",
     .summary = "a network whose DHCP does not answer",
     .fix = "run the CNI DHCP daemon[ on {node}], or remove ipam from the "
            "NetworkAttachmentDefinition so that the guest asks by itself"},
    {.key = "pod-network/sriov",
     .summary = "an SR-IOV interface without a virtual function",
     .fix = "set the annotation k8s.v1.cni.cncf.io/resourceName on the "
            "NetworkAttachmentDefinition, and bind that resource's virtual functions to vfio-pci "
            "(deviceType of the SriovNetworkNodePolicy)"},
    {.key = "missing-network",
     .summary = "a missing NetworkAttachmentDefinition",
     .fix = "create the NetworkAttachmentDefinition[ {name}], or correct its name in the VM; one "
            "in another namespace is named NAMESPACE/NAME"},
    {.key = "out-of-memory/runtime",
     .summary = "a memory limit that is too low for a container to start",
     .fix = "raise the memory limit for the container's type, such as hotplug-disk or "
            "container-disk, in supportContainerResources of the KubeVirt object"},
    {.key = "not-started/seccomp",
     .summary = "a seccomp profile that the node lacks",
     .fix =
         "enable the feature gate KubevirtSeccompProfile so that virt-handler installs the profile "
         "in the kubelet's directory, or remove seccompConfiguration of the KubeVirt object"},
    {.key = "pod-network",
     .summary = "a pod whose network cannot be set up",
     .fix = "repair the CNI plugin[ of the network {name}][ on {node}]: read the log of its pod "
            "there, and check the network's configuration and uplink"},

    // Images
    {.key = "image-pull/credentials",
     .summary = "a registry that refuses the pull",
     .fix = "check the image's name, and give the containerDisk an imagePullSecret; KubeVirt's own "
            "images use spec.imagePullSecrets of the KubeVirt object"},
    {.key = "image-pull/tls",
     .summary = "a registry that the node does not trust",
     .fix = "add the registry's CA to the container runtime[ on {node}], or list it there as "
            "insecure"},
    {.key = "image-pull",
     .summary = "an image that cannot be pulled",
     .fix = "correct the name of the image[ {name}] or its pull secret, or let [{node}|the node] "
            "reach the registry; without a registry, load the image on the node again, because the "
            "kubelet removes unused images"},

    // The kubelet's admission
    {.key = "kubelet-admission/smt",
     .summary = "a number of dedicated CPUs that does not fill whole cores",
     .fix = "make the VM's CPUs a multiple of the threads per core; with isolateEmulatorThread, "
            "use the feature gate AlignCPUs and the annotation "
            "alpha.kubevirt.io/EmulatorThreadCompleteToEvenParity, or drop the kubelet's option "
            "full-pcpus-only"},
    {.key = "kubelet-admission/numa",
     .summary = "resources that do not fit in one NUMA node",
     .fix = "make the VM's CPUs, memory and devices fit in one NUMA node, or relax the kubelet's "
            "topologyManagerPolicy[ on {node}] to best-effort"},
    {.key = "kubelet-admission/kvm",
     .summary = "a device of KubeVirt that the kubelet cannot allocate",
     .fix = "make sure that /dev/kvm, /dev/net/tun and /dev/vhost-net exist[ on {node}], and that "
            "virt-handler has registered them since the kubelet last started"},
    {.key = "kubelet-admission/device",
     .summary = "a device that the kubelet cannot allocate",
     .fix = "make the device[ {name}] healthy and free[ on {node}]: check its binding to vfio-pci "
            "and its device plugin, and that only one plugin offers it (externalResourceProvider "
            "in permittedHostDevices)"},
    {.key = "kubelet-admission/capacity",
     .summary = "a node that has less free than the scheduler assumed",
     .fix = "free [{name}|CPUs or memory][ on {node}], or reduce the VM's requests; the kubelet's "
            "reservations and static pods count too"},
    {.key = "kubelet-admission/labels",
     .summary = "a node whose labels or taints changed after scheduling",
     .fix = "restore the labels and taints that the VM needs[ on {node}]; virt-handler sets "
            "kubevirt.io/schedulable and the CPU labels"},
    {.key = "kubelet-admission/pressure",
     .summary = "a node under pressure",
     .fix = "end the [{name}|pressure][ on {node}] by freeing disk space or memory; the kubelet's "
            "evictionHard sets the thresholds"},
    {.key = "kubelet-admission/sidecar",
     .summary = "a kubelet without sidecar containers",
     .fix = "enable the feature gate SidecarContainers in Kubernetes, or set "
            "virtualMachineOptions.disableSerialConsoleLog of the KubeVirt object"},
    {.key = "kubelet-admission/sysctl",
     .summary = "a sysctl that the kubelet forbids",
     .fix = "add the sysctl to the kubelet's allowedUnsafeSysctls[ on {node}]"},
    {.key = "kubelet-admission/volumes",
     .summary = "a node at its limit of attached volumes",
     .fix = "move other volumes off the node, or raise the CSI driver's limit for each node"},
    {.key = "kubelet-admission",
     .summary = "a pod that the kubelet rejects",
     .fix = "restore what the message names[ on {node}], or change what the VM requests",
     .is_general = true},

    // Claims
    {.key = "no-storage-class",
     .summary = "a claim without a storage class",
     .fix = "mark a storage class as the default (the annotation "
            "storageclass.kubernetes.io/is-default-class), or create the disk again with a "
            "storageClassName"},
    {.key = "no-storage-class/missing",
     .summary = "a storage class that does not exist",
     .fix = "create the storage class[ {name}], or create the disk again with another "
            "storageClassName"},
    {.key = "disk-not-ready/profile",
     .summary = "a StorageProfile without access modes",
     .fix = "set claimPropertySets in the StorageProfile[ {name}], or set accessModes and "
            "volumeMode in the DataVolume",
     .lookup = Lookup::volume_kind},
    {.key = "disk-not-ready/size",
     .summary = "a disk without a valid size",
     .fix = "set resources.requests.storage of the disk, with a unit such as Gi"},
    {.key = "disk-full/clone",
     .summary = "a clone that is smaller than its source",
     .fix = "create the disk again with at least the source's size, plus the filesystem overhead, "
            "or leave the size out of spec.storage"},
    {.key = "disk-not-ready/capacity",
     .summary = "a storage system without free space",
     .fix = "add or free capacity in the class's storage pool, or request a smaller disk"},
    {.key = "disk-not-ready/static",
     .summary = "a storage class without a provisioner",
     .fix = "create a PersistentVolume with the claim's class, size and modes, or use a class that "
            "has a provisioner"},
    {.key = "disk-not-ready/provisioner",
     .summary = "a volume that its provisioner does not create",
     .fix = "check that the provisioner[ {name}] is installed and runs, and read its log; then "
            "check the storage class's parameters and Secrets"},
    {.key = "device-not-permitted",
     .summary = "a host device that KubeVirt does not permit",
     .fix = "add the device[ {name}] to permittedHostDevices of the KubeVirt object, or remove it "
            "from the VM"},

    // The scheduler
    {.key = "disk-unbound",
     .summary = "a claim without a volume",
     .fix = "make the claim's storage class provide a volume, or create a PersistentVolume with "
            "the claim's class, size and modes"},
    {.key = "no-kvm",
     .summary = "nodes that offer no KVM or network device",
     .fix = "enable hardware virtualization on the nodes (nested, if they are VMs), load the "
            "modules kvm, tun and vhost_net, and make sure that virt-handler runs on them; without "
            "KVM, set developerConfiguration.useEmulation of the KubeVirt object, which makes "
            "guests very slow"},
    {.key = "no-hugepages",
     .summary = "too few free huge pages",
     .fix = "reserve more huge pages[ of {name}] on a drained node and restart its kubelet, or "
            "reduce the VM's memory or change its hugepages.pageSize"},
    {.key = "no-capacity/memory",
     .summary = "too little free memory",
     .fix = "free memory on a node, add a node, or reduce the VM's memory; "
            "developerConfiguration.memoryOvercommit of the KubeVirt object (on Harvester, "
            "overcommit-config) sets how much of it is requested"},
    {.key = "no-capacity/cpu",
     .summary = "too little free CPU",
     .fix = "free CPU on a node, add a node, or reduce the VM's CPU request; without dedicated "
            "CPUs, developerConfiguration.cpuAllocationRatio of the KubeVirt object (on Harvester, "
            "overcommit-config) sets it"},
    {.key = "no-capacity/pods",
     .summary = "nodes at their limit of pods",
     .fix = "raise the kubelet's maxPods, remove pods, or add a node"},
    {.key = "no-capacity",
     .summary = "too little free capacity",
     .fix = "free [{name}|capacity] on a node, add a node, or reduce the VM's requests"},
    {.key = "no-device/network",
     .summary = "a network that no node offers",
     .fix = "create the bridge or interface of [{name}|the resource] on a node, or correct the "
            "annotation k8s.v1.cni.cncf.io/resourceName of the NetworkAttachmentDefinition"},
    {.key = "no-device",
     .summary = "a device that no node has free",
     .fix = "free [{name}|the device] or make a node offer it (its device plugin, its binding to "
            "vfio-pci, and permittedHostDevices or mediatedDevicesConfiguration of the KubeVirt "
            "object), or remove it from the VM",
     .lookup = Lookup::device_users},
    {.key = "volume-on-other-node",
     .summary = "a volume that only unavailable nodes can reach",
     .fix = "make a node available that can reach the volume, or move the disk to shared storage; "
            "new local disks need volumeBindingMode WaitForFirstConsumer and CDI's feature gate "
            "HonorWaitForFirstConsumer"},
    {.key = "unschedulable/affinity",
     .summary = "an affinity to other pods that no node meets",
     .fix = "make the VM's pod affinity, anti-affinity or spread constraint a preference, or add a "
            "node"},
    {.key = "unschedulable/selector",
     .summary =
         "[the label {name}, which no suitable node has|a selector that no available node matches]",
     .fix = "give a suitable node [the label {name}|the labels that the launcher pod selects], or "
            "change the VM's nodeSelector or node affinity"},
    {.key = "unschedulable/handler",
     .summary = "no suitable node with the label kubevirt.io/schedulable=true",
     .fix = "make virt-handler run and be ready on a suitable node; spec.workloads.nodePlacement "
            "of the KubeVirt object says where it runs"},
    {.key = "unschedulable/cpu",
     .summary = "a CPU that no suitable node offers[ ({name})]",
     .fix = "set domain.cpu.model and its features in the VM, or cpuModel of the KubeVirt object, "
            "to what the nodes' labels offer; models in obsoleteCPUModels get no label"},
    {.key = "unschedulable/host-model",
     .summary = "nodes whose CPU model KubeVirt regards as obsolete",
     .fix = "give the VM a named CPU model or host-passthrough, or take the nodes' model out of "
            "obsoleteCPUModels of the KubeVirt object"},
    {.key = "unschedulable/cpu-manager",
     .summary = "dedicated CPUs without a node that has the CPU manager[ ({name})]",
     .fix = "set the kubelet's cpuManagerPolicy to static on a drained node and delete its file "
            "cpu_manager_state, and enable KubeVirt's feature gate CPUManager so that virt-handler "
            "labels it, or remove dedicatedCpuPlacement from the VM"},
    {.key = "unschedulable/machine",
     .summary = "a machine type or architecture that no suitable node offers[ ({name})]",
     .fix = "set the VM's architecture and domain.machine.type to what the nodes' labels offer, "
            "such as q35; if nodes lack all such labels, let virt-handler label them (remove "
            "node-labeller.kubevirt.io/skip-node)"},
    {.key = "unschedulable/hyperv",
     .summary = "a Hyper-V feature or TSC frequency that no suitable node offers[ ({name})]",
     .fix = "remove that feature from domain.features.hyperv (for the frequency, reenlightenment "
            "and the CPU feature invtsc), or add a node that has it"},
    {.key = "unschedulable/network",
     .summary = "a cluster network that no suitable node has[ ({name})]",
     .fix = "make the cluster network's VlanConfig cover a node and become ready there, or attach "
            "the VM to another network"},
    {.key = "unschedulable/matching-nodes",
     .summary = "a selector that only unavailable nodes match",
     .fix = "make [{name}|one of those nodes] ready, uncordoned and free of taints that the VM "
            "does not tolerate, or widen the VM's nodeSelector or node affinity"},
    {.key = "unschedulable/cordoned",
     .summary = "cordoned nodes",
     .fix = "uncordon a node whose maintenance is over"},
    {.key = "unschedulable/taint",
     .summary = "a taint that the VM does not tolerate",
     .fix = "remove the taint[ {name}] or its cause from a node, or add a toleration to the VM"},
    {.key = "unschedulable/gated",
     .summary = "a scheduling gate",
     .fix = "let the controller that owns the pod's schedulingGates admit it, for example by "
            "raising an ApplicationAwareResourceQuota"},
    {.key = "unschedulable",
     .summary = "a launcher pod that no node accepts",
     .fix = "change the VM's selector, affinity, tolerations or CPU model, or make a matching node "
            "available",
     .is_general = true},

    // Memory limits
    {.key = "out-of-memory/cdi",
     .summary = "a pod of CDI that reached its memory limit",
     .fix = "raise limits.memory in spec.config.podResourceRequirements of the CDI object (on "
            "OpenShift, resourceRequirements.storageWorkloads of the HyperConverged object)"},
    {.key = "out-of-memory/console",
     .summary = "a console log container that reached its memory limit",
     .fix = "raise the memory limit of the type guest-console-log in supportContainerResources of "
            "the KubeVirt object, or set virtualMachineOptions.disableSerialConsoleLog there"},
    {.key = "out-of-memory/hotplug",
     .summary = "a hotplug pod that reached its memory limit",
     .fix = "raise the memory limit of the type hotplug-disk in supportContainerResources of the "
            "KubeVirt object"},
    {.key = "out-of-memory/container-disk",
     .summary = "a containerDisk's container that reached its memory limit",
     .fix = "raise the memory limit of the type container-disk in supportContainerResources of the "
            "KubeVirt object"},
    {.key = "out-of-memory/virtiofs",
     .summary = "a virtiofs container that reached its memory limit",
     .fix = "raise the memory limit of the type virtiofs in supportContainerResources of the "
            "KubeVirt object"},
    {.key = "out-of-memory/sidecar",
     .summary = "a hook sidecar that reached its memory limit",
     .fix = "raise the memory limit of the type sidecar in supportContainerResources of the "
            "KubeVirt object"},
    {.key = "out-of-memory",
     .summary = "a process that the kernel killed for lack of memory",
     .fix = "if the launcher has a memory limit, raise additionalGuestMemoryOverheadRatio of the "
            "KubeVirt object (on Harvester, the setting additional-guest-memory-overhead-ratio or "
            "the VM's reserved memory) or the VM's limit; otherwise free memory on the node"},
    {.key = "domain-error/inotify",
     .summary = "a node that has run out of inotify watches or open files",
     .fix = "raise the sysctls fs.inotify.max_user_instances and fs.inotify.max_user_watches[ on "
            "{node}], and the container runtime's limit of open files"},

    // Disk sizes, imports and clones
    {.key = "disk-full/overhead",
     .summary = "a filesystem with less space than its claim",
     .fix = "free space in the volume's filesystem, request a smaller disk, or raise "
            "developerConfiguration.pvcTolerateLessSpaceUpToPercent of the KubeVirt object"},
    {.key = "disk-full/image",
     .summary = "a volume that is too small for its image",
     .fix = "create the disk again with more than the image's virtual size; on a Filesystem "
            "volume, use spec.storage or raise filesystemOverhead of the CDI object. If the claim "
            "is already large enough, a killed importer has probably left a partial image, so "
            "first raise limits.memory in spec.config.podResourceRequirements there"},
    {.key = "disk-full",
     .summary = "a volume that is too small",
     .fix = "enlarge the claim, or free space in the storage system"},
    {.key = "disk-not-ready/device-owner",
     .summary = "a block device that CDI's pod may not open",
     .fix = "set device_ownership_from_security_context = true in containerd or CRI-O on every "
            "node (k3s and RKE2: nonroot-devices)"},
    {.key = "disk-not-ready/permission",
     .summary = "a volume that CDI's pod may not write",
     .fix = "let the user 107 write the volume: set fsGroupPolicy File in the CSIDriver, or change "
            "the owner of the export; for a Block volume, set "
            "device_ownership_from_security_context in the container runtime"},
    {.key = "disk-not-ready/certificate",
     .summary = "a source that CDI does not trust",
     .fix = "name a ConfigMap with the server's CA in certConfigMap of the DataVolume's source, or "
            "add a registry to insecureRegistries of the CDI object"},
    {.key = "disk-not-ready/credentials",
     .summary = "a source that refuses CDI",
     .fix = "name a Secret with accessKeyId and secretKey in secretRef of the DataVolume's source"},
    {.key = "disk-not-ready/url",
     .summary = "an image that is not at its address",
     .fix = "create the DataVolume again with the right url; a registry's begins with docker://"},
    {.key = "disk-not-ready/unreachable",
     .summary = "a source that CDI cannot reach",
     .fix = "let CDI's pod reach its source: check the url, the cluster's DNS and NetworkPolicies, "
            "and importProxy of the CDI object"},
    {.key = "disk-not-ready/format",
     .summary = "an image that CDI cannot use",
     .fix = "use an intact raw or qcow2 image without a backing file; a container image must have "
            "it as the only file in /disk, for the node's architecture"},
    {.key = "disk-not-ready/scratch",
     .summary = "scratch space that CDI does not get",
     .fix = "CDI adds scratch space by itself; if that claim does not bind, set "
            "scratchSpaceStorageClass of the CDI object to a class that offers ReadWriteOnce "
            "Filesystem volumes"},
    {.key = "disk-not-ready/in-use",
     .summary = "a claim that another pod uses",
     .fix = "wait until [the pod {name}|the other pod] no longer uses the claim, or clone from a "
            "VolumeSnapshot; CDI does not copy a claim that is in use"},
    {.key = "disk-not-ready/no-source",
     .summary = "a clone whose source does not exist",
     .fix = "create the source claim, snapshot or DataSource, or correct its name and namespace in "
            "the DataVolume"},
    {.key = "disk-not-ready/clone",
     .summary = "a clone that does not suit its source",
     .fix = "give the clone the source's contentType and at least its size; if the driver cannot "
            "take snapshots, set cloneStrategy: copy in the StorageProfile"},
    {.key = "disk-not-ready/exists",
     .summary = "a claim that its DataVolume does not own",
     .fix = "give the DataVolume another name, use the claim directly, or let CDI adopt it with "
            "the annotation cdi.kubevirt.io/allowClaimAdoption; an adopted claim is deleted with "
            "its DataVolume"},
    {.key = "disk-not-ready/deleted",
     .summary = "a claim that is being deleted",
     .fix = "let the deletion finish, which waits for the pods that use the claim, or give the "
            "disk another name; to keep the data, first set its volume's "
            "persistentVolumeReclaimPolicy to Retain",
     .lookup = Lookup::disk_users},
    {.key = "disk-not-ready/populator",
     .summary = "a volume populator that cannot work",
     .fix = "use a storage class with a CSI driver, and enable the feature gate "
            "AnyVolumeDataSource in Kubernetes"},
    {.key = "disk-not-ready/no-cdi",
     .summary = "a DataVolume without CDI",
     .fix = "install CDI, or use a PersistentVolumeClaim instead of a DataVolume"},
    {.key = "disk-not-ready/unschedulable",
     .summary = "a pod of CDI that no node accepts",
     .fix = "make a node available to CDI's pod; its nodeSelector and tolerations are in "
            "spec.workload of the CDI object"},
    {.key = "disk-not-ready/upload",
     .summary = "an upload that has not come",
     .fix = "upload the image with virtctl image-upload; if that fails, expose cdi-uploadproxy and "
            "set uploadProxyURLOverride of the CDI object"},
    {.key = "disk-not-ready",
     .summary = "a disk that does not become ready",
     .fix = "repair what the disk's conditions and Events name; without any, check that CDI and "
            "the class's provisioner run",
     .is_general = true},

    // The domain
    {.key = "domain-error/no-efi",
     .summary = "EFI firmware that the launcher lacks",
     .fix = "use a launcher image that has the OVMF files, check ovmfPath in "
            "architectureConfiguration of the KubeVirt object, or set firmware.bootloader to bios "
            "if the guest can boot that way"},
    {.key = "domain-error/efi",
     .summary = "firmware that the launcher lacks",
     .fix = "set firmware.bootloader.efi.secureBoot to false, or use a launcher image that has the "
            "OVMF files for this mode and architecture"},
    {.key = "domain-error/locked",
     .summary = "a disk that another process has locked",
     .fix = "give the VM a disk of its own or end the other use; a disk that is meant to be shared "
            "needs shareable in every VM and guests that coordinate their writes, and NFS needs "
            "working locks",
     .lookup = Lookup::disk_users},
    {.key = "domain-error/iommu-group",
     .summary = "a host device whose IOMMU group is not free",
     .fix = "bind every device of the IOMMU group to vfio-pci[ on {node}], such as a GPU's audio "
            "function, and pass them to the same VM"},
    {.key = "domain-error/memory-lock",
     .summary = "guest memory that QEMU cannot lock",
     .fix = "give the launcher more memory to lock: raise additionalGuestMemoryOverheadRatio of "
            "the KubeVirt object, or the VM's domain.memory.reservedOverhead.addedOverhead (the "
            "feature gate ReservedOverheadMemlock); older releases also need a memory request of "
            "at least memory.guest"},
    {.key = "domain-error/host-device",
     .summary = "a host device that cannot be passed through",
     .fix = "enable the IOMMU[ on {node}] (firmware, and intel_iommu=on), bind the device to "
            "vfio-pci, and check that no other VM holds it and that its deviceName matches "
            "permittedHostDevices of the KubeVirt object"},
    {.key = "domain-error/host-device-hotplug",
     .summary = "a host device that cannot be passed through beside hotplugged volumes",
     .fix =
         "if the VM starts without its hotplugged volumes, update KubeVirt, because a hotplug can "
         "drop /dev/vfio from the devices that the launcher's cgroup allows; otherwise check the "
         "IOMMU[ on {node}], the device's binding to vfio-pci, and permittedHostDevices"},
    {.key = "domain-error/kvm-access",
     .summary = "a KVM device that QEMU cannot use",
     .fix = "check the kvm module and the mode of /dev/kvm[ on {node}], and that no other "
            "hypervisor runs there; nested nodes need virtualization passed through"},
    {.key = "domain-error/machine",
     .summary = "a machine type that QEMU does not have",
     .fix = "set domain.machine.type of the VM to a current one, such as q35; the default is in "
            "architectureConfiguration of the KubeVirt object"},
    {.key = "domain-error/cpu",
     .summary = "a CPU that the node cannot provide",
     .fix = "set another domain.cpu.model, or disable the features that the message names in "
            "domain.cpu.features; on a nested node, update the outer hypervisor or pass its CPU "
            "through"},
    {.key = "domain-error/hyperv",
     .summary = "a Hyper-V feature that cannot be enabled",
     .fix =
         "remove that feature from domain.features.hyperv, or add the features that it depends on"},
    {.key = "domain-error/old-cpu",
     .summary = "a node whose CPU cannot run the image",
     .fix =
         "use an image for the node's architecture; if the node is a VM, give it its host's CPU"},
    {.key = "domain-error/pinning",
     .summary = "dedicated CPUs or NUMA cells that do not fit",
     .fix = "match the VM's cores, threads and huge pages to the node's topology, and check that "
            "the kubelet's cpuManagerPolicy is static; guestMappingPassthrough needs huge pages"},
    {.key = "domain-error/hotplug-maximum",
     .summary = "more CPUs or memory than the machine can address",
     .fix = "lower domain.cpu.maxSockets or domain.memory.maxGuest of the VM, or "
            "liveUpdateConfiguration.maxHotplugRatio of the KubeVirt object"},
    {.key = "domain-error/memory",
     .summary = "guest memory that the node cannot allocate",
     .fix = "free memory or huge pages on each NUMA node[ of {node}], or reduce the VM's memory"},
    {.key = "domain-error/pci",
     .summary = "no free PCI address",
     .fix = "put disks on the scsi bus if the guest has a virtio-scsi driver, remove devices, or "
            "correct duplicate pciAddress values in the VM"},
    {.key = "domain-error/direct-io",
     .summary = "storage without direct I/O",
     .fix = "use storage that supports O_DIRECT, or set cache: writethrough on the disk, which "
            "libvirt may refuse to migrate"},
    {.key = "domain-error/shareable",
     .summary = "a shared disk with a host cache",
     .fix = "set cache: none on the shareable disk"},
    {.key = "domain-error/block-size",
     .summary = "a disk that does not suit its volume's block size",
     .fix = "make the image's size a multiple of 1 MiB, and set blockSize of the disk (matchVolume "
            "or custom) to what the volume has"},
    {.key = "domain-error/lun",
     .summary = "a LUN on a volume that is not a SCSI device",
     .fix = "attach the volume as a disk instead of a lun, or use an iSCSI or Fibre Channel Block "
            "volume; reservations need persistentReservationConfiguration.enabled of the KubeVirt "
            "object (in older versions, the feature gate PersistentReservation)"},
    {.key = "domain-error/verification",
     .summary = "a containerDisk that cannot be inspected",
     .fix = "raise developerConfiguration.diskVerification.memoryLimit of the KubeVirt object, and "
            "check the image with qemu-img info"},
    {.key = "domain-error/container-disk",
     .summary = "a containerDisk without a usable image",
     .fix = "build the image with one raw or qcow2 file in /disk that the user 107 can read, or "
            "set the containerDisk's path"},
    {.key = "domain-error/stale-record",
     .summary = "leftovers of an earlier VMI on the node",
     .fix = "let the kubelet remove the earlier launcher's directory[ on {node}], which a stuck "
            "mount can prevent; then drain the node and replace virt-handler's pod there, so that "
            "it drops its record"},
    {.key = "domain-error/tpm",
     .summary = "a TPM that does not start",
     .fix = "check that the user 107 can write the claim persistent-state-for-…, whose class is "
            "vmStateStorageClass of the KubeVirt object, and that AppArmor or SELinux[ on {node}] "
            "does not block swtpm"},
    {.key = "domain-error/apparmor",
     .summary = "a security profile on the node that blocks libvirt",
     .fix = "remove libvirt's AppArmor profile (usr.sbin.libvirtd) from [{node}|the node], or let "
            "it run /usr/libexec/qemu-kvm"},
    {.key = "domain-error/selinux-no-policy",
     .summary = "a node that shows SELinux but gives processes no label",
     .fix = "load an SELinux policy on [{node}|the node], or turn SELinux off there so that "
            "/sys/fs/selinux "
            "is not mounted"},
    {.key = "domain-error/selinux",
     .summary = "an SELinux policy that blocks the launcher",
     .fix = "update container-selinux[ on {node}] and enable SELinux in its container runtime, or "
            "set selinuxLauncherType of the KubeVirt object; the audit log shows the denial"},
    {.key = "domain-error/nat",
     .summary = "a node that cannot set up masquerading",
     .fix = "load the kernel modules nf_tables, nft_chain_nat and nft_masq[ on {node}], or use "
            "another binding than masquerade"},
    {.key = "domain-error/tap",
     .summary = "a tap device that cannot be created",
     .fix = "load the kernel modules tun and vhost_net[ on {node}], and check that SELinux lets "
            "the launcher use them and that the network's MTU is valid"},
    {.key = "domain-error/pod-link",
     .summary = "a network that is missing in the pod",
     .fix =
         "make Multus the first CNI configuration[ on {node}] (with Cilium, set cni.exclusive to "
         "false), and check that the NetworkAttachmentDefinition's plugin creates an interface"},
    {.key = "domain-error/gateway",
     .summary = "a bridged network without a gateway",
     .fix = "give the network's ipam a gateway and a route or remove ipam, or use the masquerade "
            "binding on the pod network"},
    {.key = "domain-error/cidr",
     .summary = "an unusable network for the guest",
     .fix = "set vmNetworkCIDR of the VM's pod network to a valid range with at least two host "
            "addresses"},
    {.key = "domain-error/link-type",
     .summary = "a kind of interface that the node's kernel cannot create",
     .fix = "load the kernel modules bridge, dummy and tun[ on {node}], or use another binding for "
            "the VM's interface"},
    {.key = "domain-error/network",
     .summary = "a network that virt-handler cannot connect to the guest",
     .fix = "use a binding that the network's CNI plugin supports: masquerade on the pod network, "
            "and bridge with a bridge or OVS plugin but not with macvlan, ipvlan or netkit; "
            "virt-handler's log[ on {node}] has the failed step"},
    {.key = "domain-error/cloud-init",
     .summary = "cloud-init data that cannot be read",
     .fix = "put the data under the key userdata or networkdata of the cloud-init Secret, and "
            "check its encoding"},
    {.key = "domain-error/sysprep",
     .summary = "a Sysprep volume without an answer file",
     .fix = "name the key in the Sysprep ConfigMap or Secret autounattend.xml or unattend.xml"},
    {.key = "domain-error/hook",
     .summary = "a hook sidecar that fails",
     .fix = "read the log of the container hook-sidecar-0, and correct its image, --version or "
            "script in the annotation hooks.kubevirt.io/hookSidecars"},
    {.key = "domain-error/cgroup",
     .summary = "a cgroup that virt-handler cannot change",
     .fix = "drain [{node}|the node], give its kubelet and container runtime the same "
            "cgroupDriver, with the cpuset controller enabled, and check that this KubeVirt "
            "supports that cgroup version and runtime"},
    {.key = "domain-error/device-filter",
     .summary = "a device that the launcher's cgroup does not allow",
     .fix = "start the VM without hotplugged volumes and update KubeVirt, because a hotplug "
            "rewrites the list of allowed devices, and some releases drop disks and host devices "
            "from it on cgroup v2; without a hotplug, check the container runtime[ on {node}]"},
    {.key = "domain-error/label",
     .summary = "a volume that the launcher may not look into",
     .fix = "with SELinux, check that the volume has free space beside disk.img, because the "
            "runtime cannot label a full one, and enlarge the claim if not; otherwise let the user "
            "107 enter the volume's directory, with fsGroupPolicy File in the CSIDriver or the "
            "permissions of an NFS export"},
    {.key = "domain-error/permission",
     .summary = "a disk that the launcher may not open",
     .fix = "let the user 107 own and write the disk: set fsGroupPolicy File in the CSIDriver, or "
            "no_root_squash on an NFS export, or change a hostDisk's owner; for a Block volume, "
            "set device_ownership_from_security_context in the container runtime. If the owner is "
            "right, check the SELinux label, which cannot be set on a full volume"},
    {.key = "domain-error/no-image",
     .summary = "a volume without a disk image",
     .fix = "check that the right volume is mounted; if it is empty, put a raw image named "
            "disk.img at its root, for example with a DataVolume"},
    {.key = "domain-error/hotplug",
     .summary = "a hotplugged volume that virt-handler cannot mount",
     .fix = "check that the volume's hp-volume pod runs[ on {node}], and read virt-handler's log "
            "there; a Block volume avoids the search for the mount of a Filesystem volume",
     .lookup = Lookup::storage},
    {.key = "domain-error/busy",
     .summary = "a libvirt job that does not end",
     .fix = "check the VM's storage and guest agent, on which QEMU may hang; the message names the "
            "job that holds the lock"},
    {.key = "domain-error/device",
     .summary = "a device that this QEMU does not have",
     .fix = "change the model or bus that the message names in the VM, for example to virtio"},
    {.key = "domain-error/kubelet-directory",
     .summary = "a pod whose files virt-handler does not find",
     .fix = "if the kubelet's directory[ on {node}] is not /var/lib/kubelet (k0s, MicroK8s), "
            "bind-mount it there with shared propagation, or set virt-handler's --kubelet-root and "
            "--kubelet-pods-dir; otherwise read the log of the launcher's containers"},
    {.key = "domain-error",
     .summary = "an error from virt-handler, libvirt or QEMU",
     .fix = "correct what the message names in the VM, on its volumes or on its node",
     .is_general = true},

    // A running VM
    {.key = "condition/guest-agent",
     .summary = "a guest agent that does not do its work",
     .fix = "install and start qemu-guest-agent in the guest; for SSH keys, the user must exist, "
            "and SELinux in the guest needs virt_qemu_ga_manage_ssh"},
    {.key = "condition/live-update",
     .summary = "a change of CPUs or memory that cannot be applied live",
     .fix = "keep the change within domain.cpu.maxSockets and domain.memory.maxGuest, and make the "
            "VM migratable; the guest needs a virtio-mem driver for memory"},
    {.key = "condition",
     .summary = "a condition that reports an error",
     .fix = "repair what the condition's message names",
     .is_general = true},

    // Steps of a start that leave no message
    {.key = "not-started/console",
     .summary = "the init container guest-console-log, which keeps compute from starting",
     .fix = "set virtualMachineOptions.disableSerialConsoleLog of the KubeVirt object, or "
            "logSerialConsole: false in the VM; the container must run as a sidecar, so check "
            "Kubernetes' feature gate SidecarContainers and webhooks that drop its restartPolicy"},
    {.key = "not-started/container-disk",
     .summary = "the init container[ {name}], which does not prepare its containerDisk",
     .fix = "read the container's log, and check that its image suits the node's architecture; its "
            "limits are those of the type container-disk in supportContainerResources of the "
            "KubeVirt object"},
    {.key = "not-started/init",
     .summary = "the init container[ {name}], which keeps compute from starting",
     .fix = "read the log of the container[ {name}]; if a webhook injects it, exclude the VM's pod "
            "from that injection"},
    {.key = "not-started/container",
     .summary = "the container[ {name}], which fails",
     .fix = "read the log of the container[ {name}], and the container runtime's log[ on {node}]"},
    {.key = "not-started/pulling",
     .summary = "an image whose pull does not finish",
     .fix = "check the registry and its connection[ to {node}]; with the kubelet's "
            "serializeImagePulls, one slow pull holds up all others"},
    {.key = "not-started/sandbox",
     .summary = "a pod whose volumes or network the kubelet has not set up",
     .fix = "read the kubelet's log[ on {node}], and check the VolumeAttachments and the CNI "
            "plugin there"},
    {.key = "not-started/domain",
     .summary = "a domain that virt-handler does not start",
     .fix = "read virt-handler's log[ on {node}], and the log of the launcher's container compute"},
    {.key = "not-started",
     .summary = "a start that does not finish",
     .fix = "correct what the evidence or the newest Events name",
     .is_general = true},
    {.key = "no-pod",
     .summary = "a launcher pod that KubeVirt does not create",
     .fix = "correct what the evidence names; without any, read virt-controller's log",
     .is_general = true},
    {.key = "no-vmi",
     .summary = "a VMI that KubeVirt does not create",
     .fix = "correct what the evidence names; without any, read virt-controller's log",
     .is_general = true},
    {.key = "crash-loop/node",
     .summary = "launchers that fail on a node where the input shows no running VM",
     .fix = "read the launcher's log of the next attempt; if other VMs fail[ on {name}] too, check "
            "that KubeVirt supports the node's container runtime and kernel, and look for AppArmor "
            "or SELinux denials there",
     .is_general = true},
    {.key = "crash-loop/kubelet-directory",
     .summary = "what is probably a kubelet directory that virt-handler does not see",
     .fix = "MicroK8s and k0s keep the kubelet's directory elsewhere, so bind-mount it to "
            "/var/lib/kubelet[ on {name}] with shared propagation; if that is done, read the "
            "launcher's log of the next attempt"},
    {.key = "crash-loop",
     .summary = "repeated failures to start",
     .fix = "read the launcher's log of the next attempt, and correct what it names",
     .is_general = true},
    {.key = "disk-missing",
     .summary = "a claim that does not exist",
     .fix = "create or restore the claim, or remove the volume from the VM"},
});

}  // namespace

std::span<const Cause> start_causes() {
    return start_rows;
}

}  // namespace scout::migration::remedy
