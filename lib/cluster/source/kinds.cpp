// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/kinds.h"

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/platform/longhorn_objects.h"
#include "cluster/source/decoded_objects.h"
#include "cluster/source/excerpts.h"
#include "cluster/source/kept_fields.h"
#include "kube/json/json.h"
#include "kube/objects/read_meta.h"

namespace scout::cluster {
namespace {

struct ConditionHeartbeat {
    std::optional<WallTime> time;
};

Status read_json(kube::JsonValue value, ConditionHeartbeat& target) {
    return kube::read_members(value, kube::Field{"lastHeartbeatTime", target.time});
}

Result<NodeHeartbeat> decode_node_heartbeat(kube::JsonObject& object) {
    NodeHeartbeat node;
    std::optional<WallTime> handler;
    std::vector<ConditionHeartbeat> conditions;
    // A malformed time is ignored.
    static_cast<void>(object.read(
        metadata(node.meta,
                 kube::Nested{"annotations", kube::Field{"kubevirt.io/heartbeat", handler}}),
        kube::Nested{"status", kube::Field{"conditions", conditions}}));
    node.time = handler.value_or(WallTime{});
    for (const auto& condition : conditions) {
        node.time = std::max(node.time, condition.time.value_or(WallTime{}));
    }
    return node;
}

struct WebhookName {
    std::string name;
};

Status read_json(kube::JsonValue value, WebhookName& target) {
    return kube::read_members(value, kube::Field{"name", target.name});
}

Result<WebhookConfiguration> decode_webhook_configuration(kube::JsonObject& object) {
    WebhookConfiguration configuration;
    std::vector<WebhookName> webhooks;
    auto status = object.read(metadata(configuration.meta), kube::Field{"webhooks", webhooks});
    for (auto& webhook : webhooks) {
        configuration.webhooks.push_back(std::move(webhook.name));
    }
    return kube::decoded(std::move(configuration), std::move(status));
}

/// The object stays known, and the placement rules answer "unknown" where its fields matter.
Status recover_scheduling(kube::JsonObject& object, const Error& error, DumpDraft& draft) {
    kube::ObjectMeta meta;
    auto status = object.read(metadata(meta));
    if (status) {
        draft.remarks.emplace(full_name(meta),
                              "the scheduling fields cannot be read: " + error.message);
    }
    return status;
}

Status recover_wishes(kube::JsonObject& object, const Error& error, DumpDraft& draft) {
    draft.scheduling.all_wishes = false;
    return recover_scheduling(object, error, draft);
}

Status recover_scheduled_pod(kube::JsonObject& object, const Error& error, DumpDraft& draft) {
    const auto pod = kube::decode_launcher_pod(object);
    if (auto again = pod ? object.restart() : fail(pod.error()); !again) {
        return again;
    }
    if (!pod->is_final()) {
        draft.scheduling.with_unread_pods.insert(pod->node.str());
    }
    return recover_scheduling(object, error, draft);
}

Status recover_component(kube::JsonObject& /*object*/, const Error& /*error*/, DumpDraft& draft) {
    draft.all_components = false;
    return {};
}

template <class Owner>
Owner& member_of_draft(DumpDraft& draft) {
    if constexpr (std::is_same_v<Owner, Objects>) {
        return draft.objects;
    } else if constexpr (std::is_same_v<Owner, SchedulingObjects>) {
        return draft.scheduling;
    } else if constexpr (std::is_same_v<Owner, StorageObjects>) {
        return draft.scheduling.storage;
    } else if constexpr (std::is_same_v<Owner, Records>) {
        return draft.records;
    } else if constexpr (std::is_same_v<Owner, GuardObjects>) {
        return draft.guard;
    } else {
        return draft;
    }
}

/// A decoder whose objects go into `target`. `how` may set `keep` and `recover`.
template <class Object, class Owner>
Decoder decode_into(Part part, std::vector<Object> Owner::* target,
                    Result<Object> (*decode)(kube::JsonObject&), Decoding<Object> how = {},
                    std::vector<std::string_view> roles = {}) {
    how.decode = decode;
    how.target = [target](DumpDraft& draft) -> std::vector<Object>& {
        return member_of_draft<Owner>(draft).*target;
    };
    return {.part = part,
            .make = [how] { return std::make_unique<DecodedAs<Object>>(how); },
            .roles = std::move(roles)};
}

bool is_system_pod(const kube::PodRecord& pod) {
    const bool of_kubevirt = !pod.role.empty() && pod.role != "virt-handler" && pod.vmi_uid.empty();
    return of_kubevirt || !pod.cdi_role.empty() || pod.app.view().starts_with("virt-scout");
}

Decoder system_pod_decoder() {
    auto decoder = decode_into(Part::health, &Records::system_pods, &kube::decode_pod_record,
                               {.keep = &is_system_pod});
    decoder.words = {"virt-api",  "virt-controller", "virt-operator",   "virt-export",
                     "virt-sync", "hotplug-disk",    "cdi.kubevirt.io", "virt-scout-a"};
    return decoder;
}

Decoder refusal_decoder() {
    const auto is_refusal = [](const kube::SeenEvent& event) {
        return event.kind == "VirtualMachineInstance" && event.reason == "FailedCreate";
    };
    auto decoder = decode_into(Part::refusals, &Objects::refusals, &kube::decode_seen_event,
                               {.keep = is_refusal});
    decoder.words = {"FailedCreate"};
    decoder.fields = "reason=FailedCreate";
    decoder.is_optional = true;
    return decoder;
}

Result<IdleVm> decode_idle_vm(kube::JsonObject& object) {
    auto vm = decode_vm_record(object);
    if (!vm) {
        return fail(std::move(vm.error()));
    }
    const bool halted = vm->status.empty() && vm->run_strategy == "Halted";
    return IdleVm{.meta = std::move(vm->meta),
                  .status = halted ? kube::SharedText{"Stopped"} : vm->status};
}

Decoder idle_vm_decoder() {
    const auto is_idle = [](const IdleVm& vm) {
        return !vm.status.empty() && vm.status != "Running" && vm.status != "Migrating" &&
               vm.status != "Paused";
    };
    auto decoder =
        decode_into(Part::idle_vms, &Objects::idle_vms, &decode_idle_vm, {.keep = is_idle});
    decoder.is_optional = true;
    return decoder;
}

Decoder network_decoder() {
    auto decoder =
        decode_into(Part::scheduling, &SchedulingObjects::networks, &decode_network_definition);
    decoder.is_optional = true;
    return decoder;
}

Decoder manual_vm_decoder() {
    const auto is_manual = [](const VmStrategy& vm) {
        return vm.run_strategy == "Manual" || vm.run_strategy == "Once";
    };
    auto decoder = decode_into(Part::drains, &SchedulingObjects::manual_vms, &decode_vm_strategy,
                               {.keep = is_manual});
    decoder.words = {"Manual", "Once"};
    decoder.is_optional = true;
    return decoder;
}

/// The guard says by itself what its input lacks.
Decoder guard_decoder(std::vector<Excerpt> GuardObjects::* target,
                      Result<Excerpt> (*decode)(kube::JsonObject&),
                      bool (*keep)(const Excerpt&) = nullptr) {
    auto decoder = decode_into(Part::guard, target, decode, {.keep = keep});
    decoder.is_optional = true;
    return decoder;
}

Decoder short_lived_decoder(std::vector<Excerpt> GuardObjects::* target) {
    auto decoder = guard_decoder(target, &decode_metadata_excerpt, [](const Excerpt& each) {
        return each.is_deleting || each.owner_kind == "VirtualMachineInstance";
    });
    decoder.words = {"deletionTimestamp", "VirtualMachineInstance"};
    return decoder;
}

Decoder drain_policy_decoder() {
    const auto is_policy = [](const LonghornSetting& setting) {
        return setting.meta.name == drain_policy_setting;
    };
    auto decoder = decode_into(Part::drains, &SchedulingObjects::longhorn_settings,
                               &decode_longhorn_setting, {.keep = is_policy});
    decoder.words = {drain_policy_setting};
    decoder.fields = "metadata.name=node-drain-policy";
    return decoder;
}

std::vector<Decoder> pod_decoders() {
    using kube::PodRecord;
    const auto is_launcher = [](const kube::LauncherPod& pod) { return !pod.vmi_uid.empty(); };
    const auto is_component = [](const kube::ComponentPod& pod) {
        return pod.component.has_value();
    };
    const auto of_handler = [](const PodRecord& pod) { return pod.role == "virt-handler"; };
    const auto of_launcher = [](const PodRecord& pod) {
        return pod.role != "virt-handler" && !pod.vmi_uid.empty();
    };
    return {decode_into(Part::objects, &Objects::launchers, &kube::decode_launcher_pod,
                        {.keep = is_launcher}, {"virt-launcher"}),
            decode_into(Part::components, &Objects::components, &kube::decode_component_pod,
                        {.keep = is_component, .recover = &recover_component},
                        {"virt-api", "virt-controller", "virt-handler"}),
            decode_into(Part::pods, &SchedulingObjects::pods, &decode_scheduled_pod,
                        {.recover = &recover_scheduled_pod}),
            decode_into(Part::records, &Records::launchers, &kube::decode_pod_record,
                        {.keep = of_launcher}, {"virt-launcher"}),
            decode_into(Part::records, &Records::handlers, &kube::decode_pod_record,
                        {.keep = of_handler}, {"virt-handler"}),
            system_pod_decoder()};
}

kube::Resource v1_resource(const char* group, const char* plural, const char* kind,
                           bool namespaced) {
    return {
        .group = group, .version = "v1", .plural = plural, .kind = kind, .namespaced = namespaced};
}

// NOLINTNEXTLINE(readability-function-size): one table
std::vector<KnownKind> table_of_kinds() {
    namespace api = kube::resources;
    using Scheduling = SchedulingObjects;
    using kept::under;
    constexpr const char* storage = "storage.k8s.io";
    return {
        {.resource = api::nodes(),
         .decoders = {decode_into(Part::objects, &Objects::nodes, &kube::decode_node),
                      decode_into(Part::objects, &DumpDraft::heartbeats, &decode_node_heartbeat),
                      decode_into(Part::scheduling, &Scheduling::rooms, &decode_node_room,
                                  {.recover = &recover_scheduling}),
                      decode_into(Part::records, &Records::nodes, &kube::decode_node_record)},
         .fields = "spec status.conditions status.allocatable status.capacity status.nodeInfo",
         .absence = Absence::fatal},
        {.resource = api::namespaces(),
         .decoders = {decode_into(Part::policies, &Objects::namespaces, &kube::decode_labelled),
                      decode_into(Part::scheduling, &Scheduling::quota_namespaces,
                                  &decode_quota_namespace)},
         .fields = "status.phase"},
        {.resource = api::kubevirts(),
         .decoders = {decode_into(Part::objects, &Objects::kubevirts, &kube::decode_kubevirt),
                      decode_into(Part::records, &Records::kubevirts, &kube::decode_kubevirt),
                      decode_into(Part::health, &Records::kubevirt_statuses,
                                  &kube::decode_status_record),
                      decode_into(Part::scheduling, &Scheduling::state_storage,
                                  &decode_state_storage),
                      guard_decoder(&GuardObjects::kubevirts, &decode_metadata_excerpt)},
         .fields = kept::kubevirt_fields()},
        {.resource = v1_resource("kubevirt.io", "virtualmachines", "VirtualMachine", true),
         .decoders = {decode_into(Part::records, &Records::vms, &decode_vm_record),
                      idle_vm_decoder(), manual_vm_decoder(),
                      guard_decoder(&GuardObjects::vms, &decode_vm_excerpt)},
         .fields = kept::vm_fields()},
        {.resource = api::virtual_machine_instances(),
         .decoders = {decode_into(Part::objects, &Objects::vmis, &kube::decode_vmi),
                      decode_into(Part::scheduling, &Scheduling::wishes, &decode_vmi_wishes,
                                  {.recover = &recover_wishes}),
                      decode_into(Part::records, &Records::vmis, &kube::decode_vmi_record),
                      guard_decoder(&GuardObjects::vmis, &decode_vmi_excerpt)},
         .fields = kept::vmi_fields()},
        {.resource = api::migrations(),
         .decoders = {decode_into(Part::objects, &Objects::migrations, &kube::decode_migration),
                      decode_into(Part::records, &Records::moves, &kube::decode_move_record)},
         // The first manager shows who created a migration.
         .fields = "spec status" + under("metadata.managedFields", "manager subresource time")},
        {.resource = api::migration_policies(),
         .decoders = {decode_into(Part::policies, &Objects::policies,
                                  &kube::decode_migration_policy)},
         .fields = "spec"},
        {.resource = api::pods(), .decoders = pod_decoders(), .fields = kept::pod_fields()},
        {.resource = api::events(),
         .decoders = {decode_into(
                          Part::records, &Records::events, &kube::decode_seen_event,
                          {.keep =
                               [](const kube::SeenEvent& event) { return !event.kind.empty(); }}),
                      refusal_decoder()},
         .fields = "regarding type reason note reportingController deprecatedSource eventTime "
                   "series deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount"},
        {.resource = api::plugins(),
         .decoders = {decode_into(Part::plugins, &Objects::plugins, &kube::decode_plugin)},
         .fields = "spec.nodeHooks",
         .absence = Absence::optional},
        {.resource = api::scout_configs(),
         .decoders = {decode_into(Part::objects, &Objects::configs, &kube::decode_scout_config)},
         .fields = "spec status",
         .absence = Absence::optional},
        {.resource = api::cpu_profiles(),
         .decoders = {decode_into(Part::objects, &Objects::profiles, &decode_cpu_profile)},
         .fields = "spec status",
         .absence = Absence::optional},
        {.resource = v1_resource("", "resourcequotas", "ResourceQuota", true),
         .decoders = {decode_into(Part::scheduling, &Scheduling::quotas, &decode_resource_quota)},
         .fields = "spec status",
         .absence = Absence::noted},
        {.resource = v1_resource("policy", "poddisruptionbudgets", "PodDisruptionBudget", true),
         .decoders = {decode_into(Part::budgets, &Scheduling::budgets, &decode_disruption_budget)},
         .fields = "spec status.observedGeneration status.disruptionsAllowed "
                   "status.currentHealthy status.desiredHealthy",
         .absence = Absence::silent},
        {.resource = longhorn_resource("volumes", "Volume"),
         .decoders = {decode_into(Part::drains, &Scheduling::longhorn_volumes,
                                  &decode_longhorn_volume),
                      decode_into(Part::health, &Records::storage_volumes,
                                  &kube::decode_storage_volume)},
         .fields = {},
         .absence = Absence::silent},
        {.resource = longhorn_resource("replicas", "Replica"),
         .decoders = {decode_into(Part::drains, &Scheduling::longhorn_replicas,
                                  &decode_longhorn_replica)},
         .fields = {},
         .absence = Absence::silent},
        {.resource = longhorn_resource("settings", "Setting"),
         .decoders = {drain_policy_decoder()},
         .fields = {},
         .absence = Absence::silent},
        {.resource = v1_resource("", "persistentvolumeclaims", "PersistentVolumeClaim", true),
         .decoders = {decode_into(Part::scheduling, &Scheduling::claims, &decode_volume_claim),
                      decode_into(Part::health, &Records::claims, &kube::decode_status_record),
                      short_lived_decoder(&GuardObjects::claims)},
         .fields = "spec status"},
        {.resource = {.group = "cdi.kubevirt.io",
                      .version = "v1beta1",
                      .plural = "datavolumes",
                      .kind = "DataVolume"},
         .decoders = {decode_into(Part::health, &Records::data_volumes,
                                  &kube::decode_status_record),
                      short_lived_decoder(&GuardObjects::data_volumes)},
         .fields = {},
         .absence = Absence::silent},
        {.resource = v1_resource("", "persistentvolumes", "PersistentVolume", false),
         .decoders = {decode_into(Part::scheduling, &Scheduling::volumes,
                                  &decode_persistent_volume)},
         .fields =
             under("spec",
                   "*.driver csi.volumeHandle nodeAffinity accessModes capacity storageClassName "
                   "persistentVolumeReclaimPolicy volumeMode claimRef.namespace claimRef.name") +
             "status.phase"},
        {.resource = v1_resource(storage, "csistoragecapacities", "CSIStorageCapacity", true),
         .decoders = {decode_into(Part::disks, &StorageObjects::capacities,
                                  &decode_storage_capacity)},
         .fields = "storageClassName capacity maximumVolumeSize nodeTopology",
         .absence = Absence::silent,
         .is_empty_if_not_served = true},
        {.resource = {.group = "cdi.kubevirt.io",
                      .version = "v1beta1",
                      .plural = "storageprofiles",
                      .kind = "StorageProfile",
                      .namespaced = false},
         .decoders = {decode_into(Part::disks, &StorageObjects::profiles, &decode_storage_profile)},
         .fields = "status",
         .absence = Absence::silent,
         .is_empty_if_not_served = true},
        {.resource = v1_resource("", "limitranges", "LimitRange", true),
         .decoders = {decode_into(Part::disks, &StorageObjects::limits, &decode_claim_limits)},
         .fields = "spec",
         .absence = Absence::silent},
        {.resource = v1_resource(storage, "storageclasses", "StorageClass", false),
         .decoders = {decode_into(Part::scheduling, &Scheduling::classes, &decode_storage_class)},
         .fields = "provisioner volumeBindingMode allowedTopologies"},
        {.resource = v1_resource(storage, "csinodes", "CSINode", false),
         .decoders = {decode_into(Part::scheduling, &Scheduling::csi_nodes, &decode_csi_node)},
         .fields = "spec"},
        {.resource = v1_resource(storage, "volumeattachments", "VolumeAttachment", false),
         .decoders = {decode_into(Part::scheduling, &Scheduling::attachments,
                                  &decode_volume_attachment)},
         .fields =
             "spec.nodeName spec.source.persistentVolumeName status.attached status.attachError"},
        {.resource = v1_resource("k8s.cni.cncf.io", "network-attachment-definitions",
                                 "NetworkAttachmentDefinition", true),
         .decoders = {network_decoder()},
         .fields = {},
         .absence = Absence::silent,
         .is_empty_if_not_served = true},
        {.resource = v1_resource("machineconfiguration.openshift.io", "machineconfigpools",
                                 "MachineConfigPool", false),
         .decoders = {decode_into(Part::pools, &Scheduling::pools, &decode_machine_pool)},
         .fields = "spec.maxUnavailable spec.paused",
         .absence = Absence::silent},
        {.resource = api::validating_webhook_configurations(),
         .decoders = {decode_into(Part::webhooks, &DumpDraft::webhooks,
                                  &decode_webhook_configuration)},
         .fields = {},
         .absence = Absence::silent},
    };
}

}  // namespace

const std::vector<KnownKind>& known_kinds() {
    static const auto kinds = table_of_kinds();
    return kinds;
}

Absence absence_of(std::string_view kind) {
    const auto found = std::ranges::find_if(
        known_kinds(), [kind](const KnownKind& each) { return each.resource.kind == kind; });
    return found == known_kinds().end() ? Absence::gap : found->absence;
}

}  // namespace scout::cluster
