// SPDX-License-Identifier: Apache-2.0
// tests/migration/remedy/reasons.tsv has an example for each row.
#include <array>
#include <span>

#include "migration/remedy/messages.h"

namespace scout::migration::remedy {
namespace {

constexpr auto migration_messages = std::to_array<Message>({
    // libvirt's and QEMU's checks of a migration
    {.key = "post-copy-unsupported",
     .phrases = "Postcopy is not supported|Userfaultfd not available"},
    {.key = "device-not-released",
     .phrases = "failed to wait for host-devices detach|failed to detach host-devices"},
    {.key = "same-host", .phrases = "migrate guest to the same host"},
    {.key = "cpu-refused/extra-features", .phrases = "extra features"},
    {.key = "cpu-refused/invariant-tsc",
     .phrases = "TSC frequency is not specified|non-migratable CPU device"},
    {.key = "cpu-refused/nested",
     .phrases = "missing features: vmx|missing features: svm|failed to set MSR 0x48"},
    {.key = "cpu-refused/pinning",
     .phrases = "target VMI cpuset|cpuset.cpus|cannot set CPU affinity"},
    {.key = "device-refused/mtu", .phrases = "does not match source", .with = "card MTU"},
    {.key = "device-refused/differs", .phrases = "does not match source"},
    {.key = "volume/io-error", .phrases = "domain with I/O error|failed due to I/O error"},
    {.key = "device-refused/virtiofs",
     .phrases = "virtiofs device is not supported|vhost-user-fs|VHOST_USER_PROTOCOL_F_LOG_SHMFD"},
    {.key = "device-refused/host-device",
     .phrases = "cannot migrate a domain with <|vDPA devices cannot|VFIO migration is not "
                "supported in|VFIO device doesn|vGPU live migration currently"},
    {.key = "device-refused/feature-gate",
     .phrases = "live migration requires",
     .with = "feature gate",
     .name_after = "requires "},
    {.key = "device-refused/blocker",
     .phrases = "cannot migrate domain: |non-migratable device|only shmem with role|slirp-helper "
                "cannot|without dbus-vmstate|transient disk is not|dimm info lacks|marked for auto "
                "destroy"},
    {.key = "volume/tpm", .phrases = "swtpm does not support|tpm-emulator|swtpm died|swtpm_setup"},
    {.key = "volume/block-job",
     .phrases = "active block job|cannot migrate domain with |cannot migrate VMI until "
                "backup|already in active block"},
    {.key = "another-migration/lock",
     .phrases = "cannot acquire state change lock|migration process in progress"},
    {.key = "volume/too-small", .phrases = "destination volume is smaller|No space left on device"},
    {.key = "volume/size", .phrases = "have different sizes"},
    {.key = "volume/locked",
     .phrases = "\" lock|Failed to lock byte|another process using the image"},
    {.key = "volume/access",
     .phrases =
         "Could not open '|Cannot access storage file|Cannot access backing file|Could not reopen"},
    {.key = "volume/cache", .phrases = "if disks use cache"},
    {.key = "volume/not-shared", .phrases = "Unsafe migration|without shared storage is unsafe"},
    {.key = "volume/read-only",
     .phrases = "Cannot migrate empty or read-only disk|Block node is read-only"},
    {.key = "volume/not-prepared",
     .phrases =
         "pre-creation of storage target|cannot precreate storage|no storage pool with matching"},
    {.key = "volume/hotplug-image", .phrases = "disk.img: no such file", .with = "hotplug volume"},
    {.key = "volume/copy",
     .phrases = "Volume migration cannot be performed|migration of disk "
                "|blockdev-mirror|drive-mirror|nbd-server-|block-export-add"},
    {.key = "volume/single-node",
     .phrases = "Multi-Attach error|already attached to|attached to different node|is not "
                "migratable|non-migratable volume|is still being used"},
    {.key = "volume/utility", .phrases = "utility volumes"},
    {.key = "target-pod-died/memory",
     .phrases = "unable to map backing store|cannot set up guest memory|cannot limit locked "
                "memory|Insufficient free host memory pages"},
    {.key = "post-copy-unsupported/combination",
     .phrases = "Postcopy is not yet compatible|Postcopy is not compatible|not supported with "
                "postcopy|post-copy migration is not supported with"},
    {.key = "network/stale-state",
     .phrases = "vif-cache-|interface-cache-",
     .with = "no such file"},
    {.key = "network/tls", .phrases = "TLS handshake failed|x509:|tls: "},
    {.key = "network/unreachable",
     .phrases = "no route to host|i/o timeout|connection timed out|network is unreachable",
     .with = "failureReason|dial tcp"},
    {.key = "no-node-fits/host-model", .phrases = "NoSuitableNodesForHostModelMigration"},
    {.key = "no-node-fits/resource",
     .phrases = " Insufficient ",
     .with = "nodes are available",
     .name_after = "Insufficient "},
    {.key = "no-node-fits/volume",
     .phrases = "volume node affinity conflict|PersistentVolume's node affinity"},
    {.key = "no-node-fits/selector", .phrases = "node affinity/selector"},
});

constexpr auto end_messages = std::to_array<Message>({
    {.key = "taint/device", .phrases = "DeviceTaintManager"},
});

constexpr auto start_messages = std::to_array<Message>({
    // The API server refuses an object
    {.key = "quota/limits", .phrases = "failed quota", .with = "must specify"},
    {.key = "quota",
     .phrases =
         "exceeded quota|failed quota|ErrExceededQuota|exceeds quota limits|due to resource quota",
     .name_after = "quota: "},
    {.key = "webhook/certificate",
     .phrases = "failed calling webhook",
     .with = "x509:",
     .name_after = "calling webhook "},
    {.key = "webhook", .phrases = "failed calling webhook", .name_after = "calling webhook "},
    {.key = "refused/feature-gate",
     .phrases = "feature gate is not enabled|feature gate is disabled|feature gate not "
                "enabled|ContainerPathVolumesDisabled|Virtualization feature gate",
     .with = "VirtualMachine|the VM|VMI |kubevirt"},
    {.key = "refused/mac",
     .phrases = "failed to allocate requested mac|Failed to allocate mac|duplicate mac address"},
    {.key = "refused/pod-bridge",
     .phrases =
         "Bridge on pod network configuration is not enabled|bridge interface is not enabled"},
    {.key = "refused/limit-range",
     .phrases = "usage per Container|usage per Pod|limit to request ratio"},
    {.key = "refused/above-limit",
     .phrases = "must be less than or equal to",
     .with = "resources.requests|cpu limit|memory limit"},
    {.key = "refused/clone",
     .phrases = "UnauthorizedDataVolumeCreate|insufficient permissions in clone source|not "
                "authorized to create DataVolume"},
    {.key = "refused", .phrases = "denied the request|denied request", .name_after = "webhook "},
    {.key = "pod-security/scc", .phrases = "security context constraint"},
    {.key = "pod-security", .phrases = "violates PodSecurity|needs a privileged namespace"},
    {.key = "no-pod/reference",
     .phrases = "no PriorityClass with name|error looking up service account|RuntimeClass \"",
     .name_after = "with name |service account |RuntimeClass "},
    {.key = "no-pod/label", .phrases = "must be no more than 63|a lowercase RFC 1123"},
    {.key = "no-pod/binding",
     .phrases = "unable to find the network binding plugin|find configuration for network binding",
     .name_after = "binding plugin |binding: "},
    {.key = "no-pod/tsc", .phrases = "ClusterTopologyHints|lowest tsc frequency"},
    {.key = "not-started/guaranteed", .phrases = "failed to guarantee pod resources"},
    {.key = "no-vmi/instancetype",
     .phrases =
         "apply instancetype|FailedFindInstancetype|FailedFindPreference|instancetype.kubevirt.io "
         "\"|instancetype.kubevirt.io controllerRevisions|preference requires|applying device "
         "preferences|conflicts with selected instance"},
    {.key = "no-pod/state-lost", .phrases = "backend storage PVC lost"},
    {.key = "no-pod/state-class",
     .phrases = "FailedBackendStorage|no default storage class found|backend storage class"},
    {.key = "no-pod/state-class",
     .phrases = "persistent-state-for-",
     .with = "ProvisioningFailed|FailedBinding"},

    // Volumes
    {.key = "volume", .phrases = "with incompatible parameters", .name_after = "for volume "},
    {.key = "volume-in-use",
     .phrases = "Multi-Attach error|already attached to|attached to different node|is still being "
                "used|ReadWriteOncePod access mode"},
    {.key = "volume/secret",
     .phrases = ": secret \"",
     .with = "not found",
     .name_after = "secret \""},
    {.key = "volume/config-map",
     .phrases = "configmap \"",
     .with = "not found",
     .name_after = "configmap \""},
    {.key = "volume/no-driver",
     .phrases = "list of registered CSI drivers|does not contain driver|csi.sock: connect",
     .name_after = "driver name |contain driver "},
    {.key = "volume/replica-tags", .phrases = "tags not fulfilled"},
    {.key = "volume/replica-space", .phrases = "insufficient storage"},
    {.key = "volume/replicas",
     .phrases = "ReplicaSchedulingFailure|disks are unavailable|replica scheduling failed|not "
                "scheduled, "},
    {.key = "volume/backing-image",
     .phrases = "WaitForBackingImage|backing image ",
     .with = "WaitForBackingImage|Longhorn|Attach|FailedMount|FailedMapVolume|ProvisioningFailed"},
    {.key = "volume/leftover-migration", .phrases = "status.currentMigrationNodeID"},
    {.key = "volume/faulted", .phrases = "is faulted|became faulted|(Faulted)"},
    {.key = "volume/multipath",
     .phrases = "already mounted or mount point busy|apparently in use by the system"},
    {.key = "volume/client",
     .phrases =
         "iscsiadm|mount.<type>|modprobe|unknown filesystem type|nfs: Protocol not supported"},
    {.key = "volume/nfs", .phrases = "mount.nfs|share-manager|share manager|share endpoint"},
    {.key = "volume/filesystem",
     .phrases = "UNEXPECTED INCONSISTENCY|bad superblock|Structure needs cleaning"},
    {.key = "volume/pending-operation", .phrases = "operation with the given Volume ID"},
    {.key = "volume/host-path",
     .phrases = "hostPath type check failed|NewMounter initialization failed"},
    {.key = "volume/stale-mount", .phrases = "not a device node"},
    {.key = "disk-not-ready/mode",
     .phrases =
         "multi node access modes|Only support ReadWriteOnce|only supports ReadWriteOnce|not "
         "support block|block volume not supported|unsupported access mode|access mode not "
         "supported|volume capabilities not supported|MULTI_NODE_MULTI_WRITER|incompatible "
         "accessMode|incompatible volumeMode|cannot have block volumeMode|has volumeMode "},
    {.key = "volume",
     .phrases = "FailedAttachVolume|FailedMount|FailedMapVolume",
     .name_after = "for volume "},

    // The pod's network
    {.key = "pod-network/addresses",
     .phrases = "no IP addresses available|Could not allocate IP|range is "
                "full|NoAvailableAddress|failed to assign an IP",
     .name_after = "to network "},
    {.key = "pod-network/plugin", .phrases = "failed to find plugin", .name_after = "find plugin "},
    {.key = "pod-network/link",
     .phrases =
         "Link not found|failed to find bridge|failed to lookup master|no such network interface",
     .with = "FailedCreatePodSandBox",
     .name_after = "to network "},
    {.key = "pod-network/token", .phrases = "Unauthorized", .with = "FailedCreatePodSandBox"},
    {.key = "pod-network/ovn",
     .phrases = "ovs interface|OVS port binding",
     .with = "not ready|timed out"},
    {.key = "pod-network/dhcp", .phrases = "dhcp.sock|DHCP.Allocate"},
    {.key = "pod-network/sriov",
     .phrases = "VF pci addr is required|SR-IOV hostdevices|for SR-IOV network|SR-IOV PCI "
                "address|no SR-IOV networks|populated with network-info"},
    {.key = "missing-network",
     .phrases = "network-attachment-definition|NetworkAttachmentDefinition|failed to locate "
                "network attachment",
     .with = "not found|not exist|could not find|failed to locate",
     .name_after = "attachment definition |definition (|cncf.io \""},
    {.key = "out-of-memory/runtime",
     .phrases = "memory limit too low|container init was OOM-killed|memory limit could be too low"},
    {.key = "not-started/seccomp", .phrases = "load seccomp profile|load local profile"},
    {.key = "pod-network",
     .phrases = "FailedCreatePodSandBox|NetworkNotReady|cni plugin not initialized",
     .name_after = "to network "},

    // Images
    {.key = "image-pull/credentials",
     .phrases = "unauthorized|access denied|authentication required|403 Forbidden|toomanyrequests",
     .with = "ErrImagePull|ImagePullBackOff|to pull image \"|off pulling image"},
    {.key = "image-pull/tls",
     .phrases = "x509:|HTTP response to HTTPS",
     .with = "ErrImagePull|ImagePullBackOff|to pull image \"|off pulling image"},
    {.key = "image-pull",
     .phrases = "ErrImagePull|ImagePullBackOff|to pull image \"|off pulling "
                "image|InvalidImageName|ErrImageNeverPull",
     .name_after = "image \""},

    // The kubelet's admission
    {.key = "kubelet-admission/smt", .phrases = "SMTAlignmentError"},
    {.key = "kubelet-admission/numa", .phrases = "TopologyAffinityError"},
    {.key = "kubelet-admission/kvm",
     .phrases = "UnexpectedAdmissionError|OutOfdevices",
     .with = "devices.kubevirt.io/"},
    {.key = "kubelet-admission/device",
     .phrases = "UnexpectedAdmissionError",
     .with = "device",
     .name_after = "unhealthy devices |unavailable for |unregistered device "},
    {.key = "kubelet-admission/capacity",
     .phrases = "have enough resource|not enough cpus available|[memorymanager]",
     .name_after = "resource: "},
    {.key = "kubelet-admission/labels",
     .phrases =
         "Predicate NodeAffinity failed|Predicate TaintToleration failed|PodOSSelectorNodeLabel"},
    {.key = "kubelet-admission/pressure",
     .phrases = "The node had condition: ",
     .name_after = "had condition: "},
    {.key = "kubelet-admission/sidecar", .phrases = "InitContainerRestartPolicyForbidden"},
    {.key = "kubelet-admission/sysctl", .phrases = "SysctlForbidden"},
    {.key = "kubelet-admission/volumes", .phrases = "VolumeAttachmentLimitExceeded"},
    {.key = "kubelet-admission", .phrases = "UnexpectedAdmissionError|Pod was rejected"},

    // Claims
    {.key = "no-storage-class",
     .phrases = "no storage class is set|no storageClass to choose profile|and StorageClass not "
                "found|target storage class not found"},
    {.key = "no-storage-class/missing",
     .phrases = "storageclass.storage.k8s.io \"",
     .with = "not found",
     .name_after = "k8s.io \""},
    {.key = "disk-not-ready/profile",
     .phrases = "accessMode specified|missing accessMode|cannot get StorageProfile",
     .name_after = "StorageProfile "},
    {.key = "disk-not-ready/size",
     .phrases = "missing storage size|at least 1MiB|cannot detect the required pvc size"},
    {.key = "disk-full/clone",
     .phrases = "smaller than the source|less than the size|requested PV is too small"},
    {.key = "disk-not-ready/capacity",
     .phrases = "ResourceExhausted|not have enough free storage|not enough free space"},
    {.key = "disk-not-ready/static", .phrases = "kubernetes.io/no-provisioner"},
    {.key = "disk-not-ready/provisioner",
     .phrases = "ProvisioningFailed|ExternalProvisioning",
     .name_after = "external provisioner "},
    {.key = "device-not-permitted",
     .phrases = "not permitted in permittedHostDevices",
     .name_after = ": GPU |: HostDevice "},

    // The scheduler. The reason of a later filter says more, because those nodes passed the earlier
    // ones.
    {.key = "disk-unbound",
     .phrases =
         "unbound immediate PersistentVolumeClaims|find available persistent volumes to bind"},
    {.key = "no-kvm",
     .phrases =
         "Insufficient devices.kubevirt.io/kvm|Insufficient devices.kubevirt.io/tun|Insufficient "
         "devices.kubevirt.io/vhost-net|kvm not present|/dev/kvm' not present"},
    {.key = "no-hugepages",
     .phrases = "Insufficient hugepages",
     .name_after = "Insufficient hugepages-"},
    {.key = "no-capacity/memory", .phrases = "Insufficient memory"},
    {.key = "no-capacity/cpu", .phrases = "Insufficient cpu"},
    {.key = "no-capacity/pods", .phrases = "Too many pods"},
    {.key = "no-capacity",
     .phrases = "Insufficient ephemeral-storage",
     .name_after = "Insufficient "},
    {.key = "no-device/network",
     .phrases = ".network.kubevirt.io/",
     .with = " Insufficient ",
     .name_after = "Insufficient "},
    {.key = "no-device",
     .phrases = " Insufficient ",
     .with = "nodes are available|(Unschedulable)| Unschedulable:|FailedScheduling",
     .name_after = "Insufficient "},
    {.key = "volume-on-other-node",
     .phrases =
         "volume node affinity conflict|PersistentVolume's node affinity|no available volume zone"},
    {.key = "unschedulable/affinity", .phrases = "affinity rules|topology spread constraints"},
    {.key = "unschedulable/selector", .phrases = "node affinity/selector|match node selector"},
    {.key = "unschedulable/host-model", .phrases = "HostModelIsObsolete"},
    {.key = "unschedulable/cordoned", .phrases = "were unschedulable"},
    {.key = "unschedulable/taint",
     .phrases = "untolerated taint|had taint",
     .name_after = "taint {"},
    {.key = "unschedulable/gated", .phrases = "SchedulingGated"},
    {.key = "unschedulable", .phrases = "(Unschedulable)| Unschedulable:|FailedScheduling"},

    // Memory limits
    {.key = "out-of-memory/cdi",
     .phrases = "OOMKilled|signal: killed",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "out-of-memory/console", .phrases = "OOMKilled", .with = "container guest-console-log"},
    {.key = "out-of-memory/hotplug",
     .phrases = "OOMKilled",
     .with = "container hotplug-disk|hp-volume-"},
    {.key = "out-of-memory/container-disk",
     .phrases = "OOMKilled",
     .with = "container volume|container container-disk"},
    {.key = "out-of-memory/virtiofs", .phrases = "OOMKilled", .with = "container virtiofs"},
    {.key = "out-of-memory/sidecar", .phrases = "OOMKilled", .with = "container hook-sidecar"},
    {.key = "out-of-memory", .phrases = "OOMKilled"},
    {.key = "domain-error/inotify",
     .phrases = "too many open files|inotify_|inotify watch|inotify instance"},

    // Disk sizes, imports and clones
    {.key = "disk-full/overhead", .phrases = "not enough space, demanded size"},
    {.key = "disk-full/image",
     .phrases = "is larger than the reported available|A larger PVC is required|too small to "
                "contain image|is larger than available size"},
    {.key = "condition/live-update", .phrases = "total space for memory devices"},
    {.key = "disk-full", .phrases = "no space left on device|not enough space|disk quota exceeded"},
    {.key = "disk-not-ready/device-owner",
     .phrases = "cdi-block-volume|blockdev: cannot open",
     .with = "Permission denied|not permitted"},
    {.key = "disk-not-ready/permission",
     .phrases = "Permission denied|operation not permitted",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "disk-not-ready/certificate",
     .phrases = "x509:|HTTP response to HTTPS|SSL certificate",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "disk-not-ready/credentials",
     .phrases =
         "got 401|got 403|unauthorized|authentication required|AccessDenied|resource is denied",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "disk-not-ready/url",
     .phrases = "got 404|manifest unknown|unable to parse endpoint|bad URL in data source|Could "
                "not parse image",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "disk-not-ready/unreachable",
     .phrases = "dial tcp|no such host|connection reset|handshake timeout|unexpected EOF|Unable to "
                "connect to",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "disk-not-ready/format",
     .phrases =
         "Invalid format |invalid backing file|find VM disk image file|image directory|bootc image "
         "detected|checksum validation failed|validating architecture|unable to untar",
     .with = "DataVolume | importer|ImportFailed|cdi-upload|cdi-clone"},
    {.key = "image-pull", .phrases = "to pull image"},
    {.key = "disk-not-ready/scratch", .phrases = "scratch space required"},
    {.key = "disk-not-ready/in-use",
     .phrases = "CloneSourceInUse|ImportTargetInUse|UploadTargetInUse",
     .name_after = ": pod "},
    {.key = "disk-not-ready/no-source",
     .phrases = "CloneWithoutSource|SourcePVCNotAvailab|datasources.cdi.kubevirt.io "
                "\"|datasource.cdi.kubevirt.io \""},
    {.key = "disk-not-ready/clone",
     .phrases = "CloneValidationFailed|ErrIncompatiblePVC|snapshot in error state"},
    {.key = "disk-not-ready/exists", .phrases = "not managed by DataVolume"},
    {.key = "disk-not-ready/deleted", .phrases = "ErrResourceMarkedForDeletion"},
    {.key = "disk-not-ready/populator", .phrases = "External population not supported"},
    {.key = "disk-not-ready/no-cdi",
     .phrases = "No CDI instances found|CDI config not initialized|(post "
                "datavolumes.cdi|DataVolume api is not present"},

    // The domain
    {.key = "domain-error/no-efi", .phrases = "EFI OVMF roms missing", .with = "SecureBoot=false"},
    {.key = "domain-error/efi", .phrases = "EFI OVMF roms missing|support the Secure Boot setting"},
    {.key = "domain-error/locked",
     .phrases = "\" lock|Failed to lock byte|another process using the image"},
    {.key = "domain-error/iommu-group", .phrases = "is not viable|used in multiple address spaces"},
    {.key = "domain-error/memory-lock",
     .phrases = "VFIO_MAP_DMA|vfio_dma_map|vfio_container_dma_map|cannot limit locked "
                "memory|memory listener initialization failed"},
    {.key = "domain-error/host-device",
     .phrases = "pci backend driver|VFIO PCI device assignment is not"},
    {.key = "domain-error/host-device",
     .phrases =
         "/dev/vfio|vfio 0000|passthrough of host PCI|do not match the number of devices|no more "
         "addresses to allocate|failed to attach host-device|GPU host-devices|mediated device '"},
    {.key = "domain-error/kvm-access",
     .phrases = "access KVM kernel module|failed to initialize kvm|support virt "
                "type|domaintype=kvm|file ownership for /dev/|stat hypervisor device"},
    {.key = "domain-error/machine", .phrases = "support machine type|unsupported machine type"},
    {.key = "domain-error/cpu",
     .phrases = "provide required features|guest CPU doesn|Unknown CPU |failed to set MSR|not "
                "supported by hypervisor|incompatible with host CPU|support requested features"},
    {.key = "domain-error/hyperv", .phrases = "Hyper-V |support hyperv"},
    {.key = "domain-error/old-cpu", .phrases = "does not support x86-64-v|exec format error"},
    {.key = "domain-error/pinning",
     .phrases =
         "could not fit |CPU allocated for the|numa pinning|numa topology is restricted|hugepage "
         "per numa|numa page size|read pod cpuset|cannot set CPU affinity"},
    {.key = "domain-error/hotplug-maximum",
     .phrases = "Maximum CPUs greater|phys-bits too low|more than 255 vCPUs|number of requested "
                "VCPUS|Invalid SMP CPUs"},
    {.key = "domain-error/memory",
     .phrases = "unable to map backing store|cannot set up guest memory|free host memory "
                "pages|preallocating memory failed"},
    {.key = "domain-error/pci",
     .phrases = "No more available PCI slots|left on the root PCI bus|double use of PCI|setting a "
                "pci address is not allowed"},
    {.key = "domain-error/direct-io",
     .phrases = "support direct I/O|support O_DIRECT|Direct IO check failed"},
    {.key = "domain-error/shareable", .phrases = "sharable disk requires cache"},
    {.key = "domain-error/block-size",
     .phrases = "multiple of request alignment|block size detection|block size from device"},
    {.key = "domain-error/lun", .phrases = "SG_IO|device='lun'|pr-helper"},
    {.key = "domain-error/verification",
     .phrases = "failed to invoke qemu-img|get container disk info|failed to get image info"},
    {.key = "domain-error/container-disk",
     .phrases =
         "only one disk is allowed|no disk present|invalid image in containerDisk|sourceFile in "
         "containerDisk|disk file from ImageVolume|no supported file disk"},
    {.key = "domain-error/stale-record", .phrases = "ghost record|outdated pod directories"},
    {.key = "domain-error/tpm", .phrases = "swtpm_setup|swtpm died|/swtpm|'swtpm'"},
    {.key = "domain-error/apparmor",
     .phrases = "cannot execute binary|failed to start virtqemud|failed to start libvirtd"},
    {.key = "domain-error/selinux-no-policy",
     .phrases = "selinux label",
     .with = "operation not supported"},
    {.key = "domain-error/selinux",
     .phrases = "selinux context|selinux label|error relabeling|/attr/"},
    {.key = "domain-error/nat",
     .phrases = "nat rules|nftable|setup-nat|skip forwarding|Could not process rule"},
    {.key = "domain-error/tap",
     .phrases = "tap device|tun device|vhost-net device|/dev/net/tun|/dev/vhost-net"},
    {.key = "domain-error/pod-link",
     .phrases =
         "pod link (|Link not found|pod interface name not found|no iface matching with network"},
    {.key = "domain-error/gateway", .phrases = "no gateway address found"},
    {.key = "domain-error/cidr", .phrases = "VM CIDR"},
    {.key = "domain-error/link-type",
     .phrases = "LinkAdd:",
     .with = "not supported|unknown device type"},
    {.key = "domain-error/network",
     .phrases = "configure vmi network|preparing the pod network failed|Critical network error"},
    {.key = "domain-error/cloud-init",
     .phrases = "ReadCloudInitVolumeDataSource|cloud-init data source|no cloud-init"},
    {.key = "domain-error/sysprep",
     .phrases = "Sysprep drive should contain|creating sysprep disks"},
    {.key = "domain-error/hook",
     .phrases = "sidecar hook sockets|Hook sidecar does not|preStart hooks failed|Iso hook "
                "failed|OnDefineDomain"},
    {.key = "domain-error/cgroup", .phrases = "/sys/fs/cgroup|cgroup manager"},
    {.key = "domain-error/device-filter",
     .phrases = "Operation not permitted",
     .with = "storage file '/dev/|Could not open '/dev/"},
    {.key = "domain-error/label",
     .phrases = "stat /var/run/kubevirt-private/vmi-disks/",
     .with = "Permission denied"},
    {.key = "domain-error/permission",
     .phrases = "Permission denied|operation not permitted|read-only file system",
     .with = ".img|Could not open '|host-disks|chown |vmi-disks|storage file"},
    {.key = "domain-error/no-image",
     .phrases = "neither found block device|neither a block device|Cannot access storage "
                "file|disk.img: no such file"},
    {.key = "domain-error/hotplug",
     .phrases = "mount hotplug "
                "volumes|HotplugFailed|FailedHotplugSync|MissingAttachmentPod|hotplugged disks"},
    {.key = "domain-error/busy", .phrases = "cannot acquire state change lock"},
    {.key = "domain-error/device",
     .phrases = "not a valid device model|supported by this QEMU|supported with this QEMU|not "
                "support video model|contains unsupported |watchdog is not supported"},
    {.key = "domain-error/kubelet-directory",
     .phrases = "No command socket found|socket path not found|failed to detect socket|detect root "
                "mount point|still not ready after one minute|failed to bindmount"},
    {.key = "domain-error",
     .phrases = "(SyncFailed)| SyncFailed|Synchronizing with the Domain failed"},

    // A running VM
    {.key = "condition/guest-agent",
     .phrases = "AccessCredentialsSync|GuestAgentPingFailed|FreezeError"},
    {.key = "condition/live-update",
     .phrases =
         "HotPlugCPUError|HotPlugMemoryError|failed to change vCPUs|failed to update guest memory"},
    {.key = "disk-missing", .phrases = "FailedPvcNotFound"},
});

}  // namespace

std::span<const Message> known_messages(Situation situation) {
    switch (situation) {
        case Situation::start:
            return start_messages;
        case Situation::migration:
            return migration_messages;
        case Situation::end:
            return end_messages;
        case Situation::drain:
            break;
    }
    return {};
}

}  // namespace scout::migration::remedy
