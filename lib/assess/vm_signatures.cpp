// SPDX-License-Identifier: Apache-2.0
// What the messages of Kubernetes, KubeVirt and CDI mean for a VM that does not work. A problem
// that matches no row is still reported, with a general cause.
#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"

namespace scout::assess {
namespace {

struct VmSignature {
    std::array<std::string_view, 4> phrases;  ///< any of them; a reason stands in parentheses
    std::string_view cause;
    std::string_view summary;
    std::string_view fix;
};

/// The first matching row decides, and its first matching phrase chooses the leading evidence.
constexpr auto vm_signatures = std::to_array<VmSignature>({
    {.phrases = {"exceeded quota", "failed quota"},
     .cause = "quota",
     .summary = "a full ResourceQuota",
     .fix = "raise the namespace's ResourceQuota, or free some of it"},
    {.phrases = {"failed calling webhook"},
     .cause = "webhook",
     .summary = "an admission webhook that does not answer",
     .fix = "restore the service behind the webhook that the message names"},
    {.phrases = {"denied the request"},
     .cause = "refused",
     .summary = "a request that an admission webhook denies",
     .fix = "correct what the webhook's message names"},
    {.phrases = {"violates PodSecurity", "security context constraint"},
     .cause = "pod-security",
     .summary = "a pod that the namespace's security policy refuses",
     .fix = "let the namespace admit the launcher pod, or remove the feature that needs the "
            "privilege"},
    {.phrases = {"Multi-Attach error"},
     .cause = "volume-in-use",
     .summary = "a volume that is still attached to another node",
     .fix = "make sure that the VM no longer runs on the other node, then delete that node's "
            "VolumeAttachment; if it still runs there, both would write to the disk"},
    {.phrases = {"(FailedAttachVolume)", "(FailedMount)", "(FailedMapVolume)"},
     .cause = "volume",
     .summary = "a volume that cannot be attached or mounted",
     .fix = "repair what the message names: the storage system, its CSI driver on the node, or a "
            "missing Secret or ConfigMap"},
    {.phrases = {"network-attachment-definition", "NetworkAttachmentDefinition",
                 "failed to locate network attachment"},
     .cause = "missing-network",
     .summary = "a missing NetworkAttachmentDefinition",
     .fix = "create the NetworkAttachmentDefinition, or correct its name in the VM"},
    {.phrases = {"(FailedCreatePodSandBox)"},
     .cause = "pod-network",
     .summary = "a pod whose network cannot be set up",
     .fix = "repair the CNI plugin, bridge or address pool that the message names"},
    {.phrases = {"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull"},
     .cause = "image-pull",
     .summary = "an image that cannot be pulled",
     .fix = "correct the image's name or its pull secret, or let the node reach the registry"},
    {.phrases = {"UnexpectedAdmissionError", "TopologyAffinityError", "SMTAlignmentError"},
     .cause = "kubelet-admission",
     .summary = "a pod that the kubelet rejects",
     .fix = "restore the device or the CPUs that the message names on the node, or change what the "
            "VM requests"},
    {.phrases = {"no storage class is set"},
     .cause = "no-storage-class",
     .summary = "a claim without a storage class",
     .fix =
         "mark a storage class as the default, or create the disk again with a storageClassName"},
    {.phrases = {"not permitted in permittedHostDevices"},
     .cause = "device-not-permitted",
     .summary = "a host device that KubeVirt does not permit",
     .fix =
         "add the device to permittedHostDevices of the KubeVirt object, or remove it from the VM"},
    {.phrases = {"unbound immediate PersistentVolumeClaims"},
     .cause = "disk-unbound",
     .summary = "a claim without a volume",
     .fix = "make the claim's storage class provide a volume"},
    {.phrases = {"Insufficient devices.kubevirt.io/"},
     .cause = "no-kvm",
     .summary = "nodes that offer no KVM or network device",
     .fix = "enable hardware virtualization on the nodes, and make sure that virt-handler runs on "
            "them"},
    {.phrases = {"Insufficient hugepages"},
     .cause = "no-hugepages",
     .summary = "too few free huge pages",
     .fix = "reserve more huge pages of that size on a node, or reduce the VM's memory"},
    {.phrases = {"Insufficient memory", "Insufficient cpu", "Insufficient ephemeral-storage",
                 "Too many pods"},
     .cause = "no-capacity",
     .summary = "too little free capacity",
     .fix = "free capacity on a node, add a node, or reduce the VM's requests"},
    {.phrases = {" Insufficient "},
     .cause = "no-device",
     .summary = "a device that no node has free",
     .fix = "make a node offer the device that the message names, or remove it from the VM"},
    {.phrases = {"volume node affinity conflict", "PersistentVolume's node affinity"},
     .cause = "volume-on-other-node",
     .summary = "a volume that only unavailable nodes can reach",
     .fix = "make a node available that can reach the volume, or move the disk to shared storage"},
    {.phrases = {"(Unschedulable)", "(FailedScheduling)"},
     .cause = "unschedulable",
     .summary = "a launcher pod that no node accepts",
     .fix = "change the VM's selector, affinity, tolerations or CPU model, or make a matching node "
            "available"},
    {.phrases = {"OOMKilled"},
     .cause = "out-of-memory",
     .summary = "a process that the kernel killed for lack of memory",
     .fix = "raise the memory limit of the pod, or free memory on the node"},
    {.phrases = {"no space left on device", "not enough space",
                 "is larger than the reported available storage", "A larger PVC is required"},
     .cause = "disk-full",
     .summary = "a volume that is too small",
     .fix = "enlarge the claim, or free space in the storage system"},
    {.phrases = {"(SyncFailed)", "(Synchronizing with the Domain failed.)"},
     .cause = "domain-error",
     .summary = "an error from virt-handler, libvirt or QEMU",
     .fix = "correct what the message names in the VM, on its volumes or on its node"},
});

struct SignatureMatch {
    const VmSignature* row = nullptr;
    std::size_t evidence = 0;
    int nodes = 0;  ///< for which the scheduler gives this reason
};

/// The 3 in "3 Insufficient memory". It is 0 for other text.
int nodes_with(std::string_view text, std::string_view phrase) {
    const auto at = phrase.starts_with("Insufficient") ? text.find(phrase) : std::string_view::npos;
    if (at == std::string_view::npos || at < 2) {
        return 0;
    }
    const auto number = text.substr(text.rfind(' ', at - 2) + 1);
    int count = 0;
    std::from_chars(number.begin(), number.end(), count);
    return count;
}

std::optional<SignatureMatch> match_signature(const VmSignature& row,
                                              const std::vector<std::string>& evidence) {
    for (const auto phrase : row.phrases) {
        for (std::size_t i = 0; i < evidence.size(); ++i) {
            if (mentions_any_case(evidence[i], phrase)) {
                return SignatureMatch{
                    .row = &row, .evidence = i, .nodes = nodes_with(evidence[i], phrase)};
            }
        }
    }
    return std::nullopt;
}

}  // namespace

bool apply_signature(Problem& problem) {
    std::optional<SignatureMatch> best;
    for (const auto& row : vm_signatures) {
        const auto match = match_signature(row, problem.evidence);
        // Among the resources that nodes lack, the one that most of them lack decides.
        if (match && (!best || (best->nodes > 0 && match->nodes > best->nodes))) {
            best = match;
        }
    }
    if (!best) {
        return false;
    }
    const auto first = problem.evidence.begin() + static_cast<std::ptrdiff_t>(best->evidence);
    std::rotate(problem.evidence.begin(), first, first + 1);
    problem.cause = best->row->cause;
    problem.summary = best->row->summary;
    problem.remedy.text = best->row->fix;
    return true;
}

}  // namespace scout::assess
