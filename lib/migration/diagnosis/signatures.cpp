// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/signatures.h"

#include <algorithm>
#include <array>
#include <utility>

namespace scout::migration {
namespace {
namespace rows {

constexpr EvidencePlace pod{EvidenceObject::pod, std::nullopt};
constexpr EvidencePlace pod_status{EvidenceObject::pod, EvidenceSource::status};
constexpr EvidencePlace pod_condition{EvidenceObject::pod, EvidenceSource::condition};
constexpr EvidencePlace pod_event{EvidenceObject::pod, EvidenceSource::event};
constexpr EvidencePlace attachment_pod{EvidenceObject::attachment_pod, std::nullopt};
constexpr EvidencePlace node_condition{EvidenceObject::node, EvidenceSource::condition};
constexpr EvidencePlace node_event{EvidenceObject::node, EvidenceSource::event};
constexpr EvidencePlace vmi_condition{EvidenceObject::vmi, EvidenceSource::condition};
constexpr EvidencePlace vmi_event{EvidenceObject::vmi, EvidenceSource::event};
constexpr EvidencePlace vm_condition{EvidenceObject::vm, EvidenceSource::condition};
constexpr EvidencePlace vmim{EvidenceObject::migration, std::nullopt};
constexpr EvidencePlace failure{EvidenceObject::migration, EvidenceSource::failure_reason};

std::string empty_dir(std::string_view rest) {
    return rest.starts_with('"') ? "emptyDir " + std::string{rest.substr(1, rest.find('"', 1) - 1)}
                                 : "emptyDir";
}

/// Kubelets before 1.12 had other names for disk space and inodes.
std::string named_resource(std::string_view rest) {
    const auto name = rest.substr(0, rest.find_first_of(". ,"));
    if (name == "nodefs" || name == "imagefs") {
        return "ephemeral-storage";
    }
    return std::string{name == "nodefsInodes" || name == "imagefsInodes" ? "inodes" : name};
}

constexpr std::string_view by_kubelet = "Evicted|TerminationByKubelet";

// Why a launcher ended, or its guest did not start. The kubelet's texts are those of 1.20 to 1.36.
// A pod's condition is DisruptionTarget. The reason of a VMI's or a VM's condition is its type.
// clang-format off
constexpr auto ends = std::to_array<EndSignature>({
    {{pod, by_kubelet, "Usage of EmptyDir volume "}, Cause::own_limit, Weighing::stated, empty_dir},
    {{pod, by_kubelet, "exceeded its local ephemeral storage limit|"
     "ephemeral local storage usage exceeds the total limit|"
     "local ephemeral storage usage exceeds the total limit"}, Cause::own_limit, Weighing::stated,
     [](std::string_view) { return std::string{"ephemeral-storage"}; }},
    {{pod, by_kubelet, "The node was low on resource: "}, Cause::node_pressure, Weighing::stated,
     named_resource},
    {{pod, by_kubelet, "The node had condition: "}, Cause::node_pressure, Weighing::stated,
     pressure_resource},
    {{pod, "Evicted"}, Cause::node_pressure, Weighing::possible},
    {{pod_status, "NodeShutdown|Shutdown"}, Cause::node_shutdown},
    {{pod_status, "", "imminent node shutdown"}, Cause::node_shutdown},
    {{pod_status, "Preempting"}, Cause::preemption},
    {{pod_status, "OutOf*|NodeAffinity|NodePorts|NodeName|TaintToleration|UnexpectedAdmissionError|"
     "UnexpectedPredicateFailureType|UnknownReason|AdmissionFailed|TopologyAffinityError|"
     "SMTAlignmentError|InvalidNodeInfo|AppArmor|SysctlForbidden|"
     "PodOSSelectorNodeLabelDoesNotMatch|PodOSNotSupported|"
     "InitContainerRestartPolicyForbidden|SupplementalGroupsPolicyNotSupported|"
     "PodLevelResourcesNotSupported|PodFeatureUnsupported|VolumeAttachmentLimitExceeded"},
     Cause::kubelet_readmission},
    {{pod_status, "NodeLost"}, Cause::node_removed, Weighing::possible},

    {{pod_condition, "EvictionByEvictionAPI"}, Cause::api_eviction, Weighing::removal},
    {{pod_condition, "PreemptionByScheduler"}, Cause::preemption, Weighing::removal},
    {{pod_condition, "", "reempted"}, Cause::preemption},
    {{pod_condition, "DeletionByTaintManager"}, Cause::taint, Weighing::removal},
    {{pod_condition, "DeletionByDeviceTaintManager"}, Cause::taint, Weighing::removal},
    {{pod_condition, "DeletionByPodGC", "no longer exists"}, Cause::node_removed,
     Weighing::removal},
    {{pod_condition, "DeletionByPodGC"}, Cause::garbage_collection, Weighing::removal},
    {{pod_condition, "", "imminent node shutdown"}, Cause::node_shutdown},

    {{pod_event, "Preempted|Preempting"}, Cause::preemption},
    {{pod_event, "TaintManagerEviction|DeviceTaintManagerEviction", "^Cancel"}, Cause::taint,
     Weighing::ignored},
    {{pod_event, "TaintManagerEviction|DeviceTaintManagerEviction"}, Cause::taint},
    {{pod_event, "Killing", "liveness probe"}, Cause::liveness},
    {{pod_event, "Unhealthy", "^Liveness probe failed"}, Cause::liveness, Weighing::probe},
    {{pod_event, "NodeShutdown"}, Cause::node_shutdown},

    {{node_event, "EvictionThresholdMet", "^Attempting to reclaim "}, Cause::node_pressure,
     Weighing::pressure, [](std::string_view rest) { return std::string{rest}; }},
    {{node_event, "EvictionThresholdMet"}, Cause::node_pressure, Weighing::pressure},
    {{node_event, "SystemOOM|OOMKilling"}, Cause::node_pressure, Weighing::oom},
    {{node_event, "NodeShutdown", "shutdown cancellation"}, Cause::node_shutdown,
     Weighing::withdrawn},
    {{node_event, "NodeShutdown|Shutdown"}, Cause::node_shutdown, Weighing::near_stop},
    {{node_event, "RemovingNode"}, Cause::node_removed, Weighing::near_stop},
    {{node_event, "Rebooted|NodeUnresponsive"}, Cause::unknown, Weighing::mentioned},
    {{node_condition, "", "shutting down"}, Cause::node_shutdown, Weighing::near_stop},

    // KubeVirt's pkg/virt-handler/vm.go and migration-source.go.
    {{vmi_event, "SyncFailed", "failed post-copy"}, Cause::migration_failure,
     Weighing::guest_failed},
    {{vmi_event, "Migrated", "to unknown host"}, Cause::migration_failure, Weighing::guest_failed},
    {{vmi_event, "Migrated", "never observed"}, Cause::migration_failure, Weighing::guest_failed},
    {{vmi_condition, "Synchronized", "failed post-copy"}, Cause::migration_failure,
     Weighing::guest_failed},

    // These match any message. A more exact row goes above them.
    {{vmi_condition, "Synchronized"}, Cause::start_failure, Weighing::start},
    {{vmi_event, "SyncFailed"}, Cause::start_failure, Weighing::start},
    {{vm_condition, "Failure"}, Cause::start_failure, Weighing::start},
    {{pod_event, "Failed|FailedMount|FailedMapVolume|FailedAttachVolume|FailedCreatePodSandBox"},
     Cause::start_failure, Weighing::start},
});
// clang-format on

constexpr EvidencePlace handler{EvidenceObject::handler, std::nullopt};
constexpr EvidencePlace volume{EvidenceObject::volume, std::nullopt};

// Reports about a VM's neighbours. Those of volumes are Longhorn's and the CSI health monitor's.
// clang-format off
constexpr auto neighbours = std::to_array<std::pair<EvidencePattern, Happening>>({
    {{node_event, "Rebooted"}, Happening::node_rebooted},
    {{node_event, "NodeNotReady"}, Happening::node_lost},
    {{pod_event, "NodeNotReady"}, Happening::node_lost},
    {{node_event, "NodeReady|Starting"}, Happening::node_returned},
    {{handler, "Started|Killing"}, Happening::handler_started},
    {{volume, "Remount"}, Happening::volume_remounted},
    {{volume, "Faulted", "eplica"}, Happening::other},
    {{volume, "DetachedUnexpect*|Faulted|AutoSalvaged|VolumeConditionAbnormal|ClaimLost|Evicted"},
     Happening::volume_failed},
    {{volume, "Killing"}, Happening::other},
    {{pod_event, "VolumeConditionAbnormal"}, Happening::volume_failed},
    {{attachment_pod, "Evicted|Preempted"}, Happening::volume_failed},
    {{attachment_pod, "Killing"}, Happening::other},
    {{vmi_event, "Migrated", "post-copy"}, Happening::migration_lost_guest},
    {{vmim, "", "post-copy"}, Happening::migration_lost_guest},
    // These failures follow from the guest's end.
    {{vmi_event, "Migrated", "domain is not running|Domain not found"}, Happening::other},
    {{vmim, "", "domain is not running|Domain not found|vmi shutdown"}, Happening::other},
    {{vmi_event, "Migrated", " failed. reason"}, Happening::migration_failed},
    {{vmim, "FailedMigration", "target pod"}, Happening::migration_failed},
    {{failure}, Happening::migration_failed},
    {{vmi_event, "Migrated|Migrating"}, Happening::other},
});
// clang-format on

using enum MoveRole;

constexpr std::string_view was_cancelled = "the migration was cancelled";
constexpr std::string_view target_ended = "the target pod ended during the migration";
constexpr std::string_view no_quota = "a ResourceQuota does not admit the target pod";
constexpr std::string_view no_node = "the target pod could not be scheduled";
constexpr std::string_view no_volume = "a volume could not be attached or mounted on the target";
constexpr std::string_view no_image = "an image of the target pod could not be pulled";
constexpr std::string_view no_first_node = "the VM's launcher pod cannot be scheduled";
constexpr std::string_view no_first_pod = "KubeVirt cannot create the VM's launcher pod";

// Why a migration failed or hangs. The messages are those of libvirt, QEMU, Kubernetes, and
// KubeVirt's pkg/virt-controller/watch/migration/migration.go and pkg/virt-handler.
// clang-format off
constexpr auto moves = std::to_array<MoveSignature>({
    {stated, {failure, "", "failed in post-copy phase"}, MoveCause::post_copy_failed,
     "the migration failed in post-copy mode, so the guest may be lost"},
    {stated, {failure, "", "is not completed after"}, MoveCause::timeout},
    {stated, {failure, "", "migration stuck for"}, MoveCause::timeout},
    {stated, {failure, "", "TLS handshake|x509:|tls: "}, MoveCause::network,
     "TLS between source and target failed"},

    {cancellation, {vmim, "FailedMigration", "being canceled"}, MoveCause::cancelled,
     was_cancelled},
    {cancellation, {vmim, "SuccessfulDelete", "migration canceled"}, MoveCause::cancelled,
     was_cancelled},
    {cancellation, {vmim, "migrationAbortRequested"}, MoveCause::cancelled, was_cancelled},

    {interruption, {vmim, "FailedMigration", "vmi shutdown"}, MoveCause::vm_stopped,
     "the VM stopped during the migration"},
    {interruption, {vmim, "FailedMigration", "vmi does not exist"}, MoveCause::vm_stopped,
     "the VM was not running"},
    {interruption, {vmim, "FailedMigration", "another migration job"}, MoveCause::another_migration,
     "another migration of the VM was in progress"},
    {interruption, {pod, "OOMKilled"}, MoveCause::target_pod_died,
     "the target pod ran out of memory"},
    {interruption, {pod, "Evicted*"}, MoveCause::target_pod_died, "the target pod was evicted"},
    {interruption, {pod, "Preempted"}, MoveCause::target_pod_died, "the target pod was preempted"},
    {interruption, {pod, "DisruptionTarget"}, MoveCause::target_pod_died,
     "Kubernetes terminated the target pod"},
    {interruption, {pod, "OutOf*|UnexpectedAdmissionError|TopologyAffinityError|SMTAlignmentError"},
     MoveCause::target_pod_died, "the kubelet of the target node rejected the target pod"},
    {interruption, {vmim, "FailedMigration", "attachment pod shutdown"}, MoveCause::volume,
     "the pod that attaches hotplugged volumes on the target ended"},

    {obstacle, {vmim, "FailedMigration", "utility volumes"}, MoveCause::volume,
     "utility volumes did not detach from the VM in time"},
    {obstacle, {vmi_event, "FailedCreate", "exceeded quota|failed quota"}, MoveCause::quota,
     no_quota, MoveStage::created},
    {obstacle, {vmim, "migrationRejectedByResourceQuota"}, MoveCause::quota, no_quota,
     MoveStage::created},
    {obstacle, {vmi_event, "FailedCreate", "Error creating pod|failed to create target pod"},
     MoveCause::target_pod_rejected, "the API server refused the target pod", MoveStage::created},
    {obstacle, {pod, "Unschedulable|FailedScheduling"}, MoveCause::no_node_fits, no_node,
     MoveStage::pod_created},
    {obstacle, {vmi_event, "NoSuitableNodesForHostModelMigration"}, MoveCause::no_node_fits,
     no_node, MoveStage::pod_created},
    {obstacle, {vmim, "SuccessfulDelete", "unschedulable pod"}, MoveCause::no_node_fits, no_node},
    {obstacle, {vmim, "migrationTargetPodUnschedulable"}, MoveCause::no_node_fits, no_node,
     MoveStage::pod_created},
    {obstacle, {pod, "FailedAttachVolume"}, MoveCause::volume, no_volume, MoveStage::pod_scheduled},
    {obstacle, {pod, "FailedMapVolume"}, MoveCause::volume, no_volume, MoveStage::pod_scheduled},
    {obstacle, {pod, "FailedMount*"}, MoveCause::volume, no_volume, MoveStage::pod_scheduled},
    {obstacle, {attachment_pod, "Failed*", "olume"}, MoveCause::volume, no_volume,
     MoveStage::pod_scheduled},
    {obstacle, {vmi_event, "FailedCreate", "Error creating attachment pod"}, MoveCause::volume,
     "the pod that attaches hotplugged volumes could not be created", MoveStage::pod_scheduled},
    {obstacle, {pod, "FailedCreatePodSandBox", "network"}, MoveCause::network,
     "the network of the target pod could not be set up", MoveStage::pod_scheduled},
    {obstacle, {pod, "Failed*", "pull image"}, MoveCause::target_pod_not_started, no_image,
     MoveStage::pod_scheduled},
    {obstacle, {pod, "BackOff", "pulling image"}, MoveCause::target_pod_not_started, no_image,
     MoveStage::pod_scheduled},
    {obstacle, {pod, "FailedCreatePod*"}, MoveCause::target_pod_not_started,
     "the target pod did not start", MoveStage::pod_scheduled},
    {obstacle, {pod, "Failed*", "Error: "}, MoveCause::target_pod_not_started,
     "a container of the target pod did not start", MoveStage::pod_scheduled},
    {obstacle, {vmim, "SuccessfulDelete", "pending pod"}, MoveCause::target_pod_not_started,
     "the target pod did not start"},
    {obstacle, {vmi_event, "SyncFailed", "failed to mount hotplug volumes"}, MoveCause::volume,
     no_volume, MoveStage::handed_over},
    {obstacle, {vmi_event, "SyncFailed", "migration proxy"}, MoveCause::network,
     "virt-handler could not set up the migration's connection", MoveStage::handed_over},
    {obstacle, {vmi_event, "SyncFailed", "network for migration target"}, MoveCause::network,
     "the VM's network could not be set up on the target", MoveStage::handed_over},

    // The target pod's status alone proves nothing, because the pod ends after any failure.
    {lost_target, {failure, "", "Target pod is down"}, MoveCause::target_pod_died, target_ended},
    {lost_target, {vmim, "FailedMigration", "target pod shutdown"}, MoveCause::target_pod_died,
     target_ended},
    {lost_target, {vmim, "FailedMigration", "target pod was removed"}, MoveCause::target_pod_died,
     "the target pod was deleted during the migration"},

    {aborted, {failure, "", "has been aborted|migration aborted|canceled by client"},
     MoveCause::timeout},
    {connection, {failure, "",
     "client socket is closed|End of file while|Cannot recv data|Cannot write data|"
     "keepalive timeout|Lost connection to destination|Unable to write to socket|"
     "Unable to read from socket|Failed to connect socket|unable to connect to server|"
     "Connection refused|Connection reset by peer|Connection timed out|No route to host|"
     "no route to host|connection refused|i/o timeout|Broken pipe|dial tcp"}, MoveCause::network,
     "the connection between source and target failed"},
    {connection, {failure, "", "Channel error|load of migration failed: Input/output error"},
     MoveCause::network,
     "the connection broke during the transfer, because of the target or the network"},
    {retried, {vmim, "FailedHandOver"}, MoveCause::hand_over,
     "virt-controller cannot hand the migration over to virt-handler", MoveStage::pod_ready},

    {first_start, {pod, "Unschedulable|FailedScheduling"}, MoveCause::no_node_fits, no_first_node},
    {first_start, {vmi_condition, "Unschedulable"}, MoveCause::no_node_fits, no_first_node},
    {first_start, {vmi_condition, "Synchronized*", " quota"}, MoveCause::quota, no_first_pod},
    {first_start, {vmi_condition, "Synchronized*"}, MoveCause::unknown, no_first_pod},
});
// clang-format on

}  // namespace rows
}  // namespace

std::span<const EndSignature> end_signatures() {
    return rows::ends;
}

std::span<const MoveSignature> move_signatures() {
    return rows::moves;
}

const EndSignature* find_signature(const Evidence& evidence, std::optional<Weighing> weighing) {
    const auto* found = std::ranges::find_if(rows::ends, [&evidence, weighing](const auto& row) {
        return weighing.value_or(row.weighing) == row.weighing &&
               row.pattern.match(evidence).has_value();
    });
    return found == rows::ends.end() ? nullptr : found;
}

std::optional<Happening> happening_of(const Evidence& evidence) {
    for (const auto& [pattern, happening] : rows::neighbours) {
        if (pattern.match(evidence)) {
            return happening;
        }
    }
    return std::nullopt;
}

std::string EndSignature::resource_in(const Evidence& evidence) const {
    return resource == nullptr ? std::string{} : resource(pattern.match(evidence).value_or(""));
}

std::string pressure_resource(std::string_view text) {
    const auto names = [text](std::string_view type) {
        return text.find(type) != std::string_view::npos;
    };
    if (names("MemoryPressure")) {
        return "memory";
    }
    if (names("DiskPressure")) {
        return "ephemeral-storage";
    }
    return names("PIDPressure") ? "pids" : "";
}

}  // namespace scout::migration
