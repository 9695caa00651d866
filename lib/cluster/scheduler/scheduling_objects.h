// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/scheduler/guest_spec.h"
#include "cluster/scheduler/storage_objects.h"
#include "cluster/scheduler/upgrade_objects.h"
#include "kube/objects/labelled.h"
#include "kube/objects/meta.h"
#include "kube/objects/node.h"
#include "migration/scheduler/cluster.h"

namespace scout::kube {
class JsonObject;
}  // namespace scout::kube

/// What kube-scheduler goes by, read from the objects of a cluster. Errors of all: invalid, with
/// the path of what is wrong.
namespace scout::cluster {

/// A container that runs as long as its launcher. CPUs are in millicores; 0 means not set.
struct LauncherContainer {
    enum class Role : std::uint8_t { compute, console_log, container_disk, virtiofs, sidecar };

    Role role = Role::compute;
    std::int64_t cpu = 0;
    std::int64_t memory = 0;
    std::int64_t cpu_limit = 0;
    std::int64_t memory_limit = 0;
};

/// What a pod prefers. It affects the scheduler's scores only.
struct Preferences {
    std::vector<std::pair<std::int64_t, migration::NodeSelectorTerm>> nodes;  ///< with weights
    /// With weights, which are negative for anti-affinity.
    std::vector<std::pair<std::int64_t, migration::scheduling::PodTerm>> pods;
    std::vector<migration::scheduling::SpreadConstraint> spread;  ///< with ScheduleAnyway
};

/// A v1 Pod as the scheduler sees it.
struct ScheduledPod {
    kube::ObjectMeta meta;
    migration::scheduling::Pod pod;
    /// The requests in its spec, if a resize makes them differ from what the scheduler counts.
    std::optional<migration::scheduling::Resources> spec_requests = {};
    bool final = false;                            ///< it has ended, and takes nothing any more
    bool launcher = false;                         ///< of a VMI
    migration::scheduling::Resources limits = {};  ///< of launchers only
    std::string priority_class = {};
    std::vector<LauncherContainer> containers = {};  ///< of launchers only: those KubeVirt renders
    kube::SharedText runtime_class = {};
    kube::SharedText controller = {};  ///< the kind of its controller; "Node" for a mirror pod
    bool ready = false;
    bool pending = false;  ///< its phase
    bool failed = false;   ///< its phase
    bool has_empty_dir = false;
    Preferences preferences = {};
    std::optional<WallTime> deletion = {};  ///< when its grace period ends
    std::optional<WallTime> creation = {};

    /// What a new pod like this one would request.
    [[nodiscard]] const migration::scheduling::Resources& when_new() const {
        return spec_requests ? *spec_requests : pod.requests;
    }
};
[[nodiscard]] Result<ScheduledPod> decode_scheduled_pod(kube::JsonObject& object);

/// What a VMI's specification says of where its launchers may run; node selectors, which KubeVirt
/// renders (migration/placement/target_pod.h), are not among it.
struct VmiWishes {
    kube::ObjectMeta meta;
    migration::scheduling::Pod pod;
    std::vector<std::string> moved_away;  ///< claims that its volumes leave by the next migration
    GuestSpec guest = {};
    Preferences preferences = {};
    std::vector<std::string> moved_to = {};  ///< the new claim for each of `moved_away`
};
[[nodiscard]] Result<VmiWishes> decode_vmi_wishes(kube::JsonObject& object);

/// What a v1 Node has for pods.
struct NodeRoom {
    kube::ObjectMeta meta;
    std::optional<migration::scheduling::Resources> allocatable;
    std::vector<kube::SharedText> annotation_keys = {};  ///< they show the platform
    kube::SharedText machine_config = {};  ///< on OpenShift: the name of its present one
    int kubelet_minor = 0;                 ///< 34 for v1.34.2; 0 if it is not known
    kube::SharedText desired_config = {};  ///< on OpenShift: the one that it is being updated to
    kube::SharedText os_image = {};
};
[[nodiscard]] Result<NodeRoom> decode_node_room(kube::JsonObject& object);

/// A storage.k8s.io/v1 CSINode: most volumes at once, by driver.
struct CsiNode {
    kube::ObjectMeta meta;
    std::map<std::string, std::int64_t, std::less<>> limits;
    std::vector<std::string> drivers = {};
};
[[nodiscard]] Result<CsiNode> decode_csi_node(kube::JsonObject& object);

struct VolumeClaim {
    kube::ObjectMeta meta;
    std::string storage_class;  ///< its name; empty: none
    migration::scheduling::Claim claim;
    bool is_block = false;  ///< its volume mode
    kube::Labels labels = {};
    kube::Labels annotations = {};  ///< ours only
    std::vector<kube::SharedText> access_modes = {};
    std::int64_t request = 0;             ///< in bytes; 0 if it is not known
    std::int64_t capacity = 0;            ///< likewise
    kube::SharedText selected_node = {};  ///< for which its volume is provisioned
    kube::SharedText owner_kind = {};     ///< of its first owner
    std::string owner_name = {};
    bool has_source = false;  ///< a dataSource or dataSourceRef fills it
    std::optional<migration::scheduling::LabelSelector> selector = {};
    std::optional<WallTime> creation = {};
};
[[nodiscard]] Result<VolumeClaim> decode_volume_claim(kube::JsonObject& object);

struct PersistentVolume {
    kube::ObjectMeta meta;
    migration::scheduling::Volume volume;
    bool is_retained = false;  ///< its reclaim policy is Retain
    bool is_deleting = false;
    kube::SharedText storage_class = {};
    ClaimProperties properties = {};
    std::int64_t capacity = 0;    ///< in bytes
    kube::SharedText phase = {};  ///< a dump of format 1 lacks it, the volume mode and the claim
    std::string claim = {};       ///< NAMESPACE/NAME of its claimRef; empty without one
};
[[nodiscard]] Result<PersistentVolume> decode_persistent_volume(kube::JsonObject& object);

/// A storage.k8s.io/v1 StorageClass.
struct StorageClass {
    kube::ObjectMeta meta;
    std::string provisioner;
    std::vector<migration::NodeSelectorTerm> topologies = {};  ///< the allowed ones; empty for all
    bool waits_for_consumer = false;
    bool is_default = false;
    bool is_default_for_vms = false;
};
[[nodiscard]] Result<StorageClass> decode_storage_class(kube::JsonObject& object);

/// Where a KubeVirt object puts the persistent state of VMs.
struct StateStorage {
    kube::ObjectMeta meta;
    std::string storage_class;  ///< empty for the default one
};
[[nodiscard]] Result<StateStorage> decode_state_storage(kube::JsonObject& object);

/// A storage.k8s.io/v1 VolumeAttachment.
struct VolumeAttachment {
    kube::ObjectMeta meta;
    std::string node;
    std::string volume;      ///< of a PersistentVolume; empty: of another
    std::string error = {};  ///< status.attachError.message
};
[[nodiscard]] Result<VolumeAttachment> decode_volume_attachment(kube::JsonObject& object);

/// A v1 ResourceQuota. Admission goes by its status, so one without a status has no amounts.
struct ResourceQuota {
    kube::ObjectMeta meta;
    migration::scheduling::Resources hard;  ///< CPUs in millicores
    migration::scheduling::Resources used;
    std::vector<migration::NodeRequirement> scopes;  ///< keyed by scope name; all must match
    bool is_scalable = false;  ///< Rancher's default quota on Harvester, with scaling not off
};
[[nodiscard]] Result<ResourceQuota> decode_resource_quota(kube::JsonObject& object);

/// A v1 Namespace, as Rancher's quotas see it.
struct QuotaNamespace {
    kube::ObjectMeta meta;
    bool is_managed = false;  ///< its annotation sets a CPU or memory limit
};
[[nodiscard]] Result<QuotaNamespace> decode_quota_namespace(kube::JsonObject& object);

/// A policy/v1 PodDisruptionBudget.
struct DisruptionBudget {
    kube::ObjectMeta meta;
    std::optional<migration::scheduling::LabelSelector> pods;  ///< none: no pod
    /// Evictions that its status allows; negative if healthy pods are lacking. None: no status.
    std::optional<std::int64_t> allowed;
    bool evicts_unhealthy = false;  ///< unhealthyPodEvictionPolicy is AlwaysAllow
    bool needs_healthy = true;      ///< status.desiredHealthy is above 0
};
[[nodiscard]] Result<DisruptionBudget> decode_disruption_budget(kube::JsonObject& object);

/// A longhorn.io Volume.
struct LonghornVolume {
    kube::ObjectMeta meta;
    std::string claim;      ///< NAMESPACE/NAME; empty if it has none
    kube::SharedText node;  ///< where it is attached; empty if it is detached
    bool has_workload = false;
    bool is_degraded = false;
    bool is_strict_local = false;  ///< its only replica must be on its workload's node
    bool is_exported = false;      ///< a share manager attaches it, not the pods that use it
    bool is_faulted = false;
    std::int64_t replicas = 0;  ///< spec.numberOfReplicas; 0 if it is not known
    kube::SharedText robustness = {};
    std::vector<kube::Condition> conditions = {};  ///< without their times
};

/// A longhorn.io Replica.
struct LonghornReplica {
    kube::ObjectMeta meta;
    std::string volume;
    kube::SharedText node;
    bool is_healthy = false;
    bool is_unused = false;  ///< it has never held data
    bool is_stopped = false;

    [[nodiscard]] bool is_rebuilding() const { return is_unused && !is_stopped && !node.empty(); }
};

/// A longhorn.io Setting.
struct LonghornSetting {
    kube::ObjectMeta meta;
    std::string value;
};

/// A k8s.cni.cncf.io/v1 NetworkAttachmentDefinition.
struct NetworkDefinition {
    kube::ObjectMeta meta;
};
[[nodiscard]] Result<NetworkDefinition> decode_network_definition(kube::JsonObject& object);

/// All of it, wherever it came from. An empty list: nothing of it was told.
struct SchedulingObjects {
    std::vector<ScheduledPod> pods;
    bool all_pods = true;  ///< that there are; else some of one VM alone
    std::vector<VmiWishes> wishes;
    bool all_wishes = true;  ///< of every VMI that is known; else some could not be read
    std::vector<NodeRoom> rooms;
    std::vector<CsiNode> csi_nodes;
    std::vector<VolumeClaim> claims;
    std::vector<PersistentVolume> volumes;
    std::vector<StorageClass> classes;
    std::vector<VolumeAttachment> attachments;
    /// Nodes with a pod that could not be read, and so is not among `pods`.
    std::set<std::string, std::less<>> with_unread_pods = {};
    std::vector<ResourceQuota> quotas = {};
    std::vector<MachinePool> pools = {};
    std::vector<VmStrategy> manual_vms = {};  ///< VMs that KubeVirt does not start again
    std::vector<DisruptionBudget> budgets = {};
    bool knows_budgets = false;  ///< they were listed, even if there are none
    std::vector<QuotaNamespace> quota_namespaces = {};
    std::vector<LonghornVolume> longhorn_volumes = {};
    std::vector<LonghornReplica> longhorn_replicas = {};
    std::vector<LonghornSetting> longhorn_settings = {};  ///< only node-drain-policy
    bool knows_replicas = false;  ///< Longhorn's replicas were listed, and all could be read
    std::vector<NetworkDefinition> networks = {};  ///< in the order of namespaces and names
    bool all_networks = false;                     ///< those of all namespaces were listed
    /// Without `all_networks`: the namespaces whose definitions were listed.
    std::set<std::string, std::less<>> network_namespaces = {};
    std::vector<StateStorage> state_storage = {};
    StorageObjects storage = {};
};

/// The same as the scheduler's view. Its nodes are in the order of `nodes`. It shares the pods.
[[nodiscard]] migration::scheduling::Cluster scheduling_cluster(
    const std::shared_ptr<const SchedulingObjects>& shared, const std::vector<kube::Node>& nodes,
    const std::vector<kube::LabelledObject>& namespaces);

}  // namespace scout::cluster
