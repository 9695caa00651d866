// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/records.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "kube/json/timestamps.h"
#include "kube/kubevirt/read_migration_settings.h"
#include "kube/kubevirt/read_pod.h"
#include "kube/kubevirt/read_vmi.h"
#include "kube/objects/read_meta.h"

namespace scout::kube {
namespace {

/// Of metadata.managedFields: who wrote first.
struct Manager {
    SharedText name;
    SharedText subresource;
    std::optional<WallTime> at;
};

/// A member that only matters for being there.
struct Presence {
    bool& there;
};

struct NodeCondition {
    Condition condition;
    std::optional<WallTime> heartbeat;
};

/// The times of both APIs.
struct EventTimes {
    std::optional<WallTime> series;
    std::optional<WallTime> last;
    std::optional<WallTime> event;
    std::optional<WallTime> first;

    [[nodiscard]] WallTime when() const {
        return std::max({series, last, event, first}).value_or(WallTime{});
    }
};

/// What an Event is about.
struct EventObject {
    SeenEvent& event;
};

/// The annotations of a VMIM, of which few are kept.
struct MoveAnnotations {
    MoveRecord& move;
};

/// spec.sendTo: there with or without an address.
struct SendTo {
    std::optional<SharedText>& url;
};

/// The migrationConfiguration of a migrationState.
struct RecordedSettings {
    std::optional<MigrationSettings>& target;
};

/// One of status.migratedVolumes.
struct MigratedSize {
    SharedText size;
};

/// What is no time says nothing.
struct Beat {
    std::optional<WallTime>& at;
};

}  // namespace

bool MoveRecord::is_final() const noexcept {
    return is_final_phase(phase.view());
}

bool PodRecord::is_final() const noexcept {
    return is_final_phase(phase.view());
}

std::optional<WallTime> end_of_launcher(const PodRecord& pod) noexcept {
    std::optional<WallTime> launcher;
    std::optional<WallTime> others;
    for (const auto& container : pod.containers) {
        auto& end = container.name == "compute" ? launcher : others;
        end = std::max(end, container.finished);
    }
    return launcher || !pod.is_final() ? launcher : others;
}

[[nodiscard]] static Status read_json(JsonValue value, RecordedSettings& recorded) {
    auto& settings = recorded.target.emplace();
    return read_migration_settings(value, settings,
                                   Field{"progressTimeout", settings.progress_seconds});
}

[[nodiscard]] static Status read_json(JsonValue value, MigratedSize& target) {
    QuantityText size{target.size};
    return read_members(value, Nested{"sourcePVCInfo", Nested{"requests", Field{"storage", size}}});
}

[[nodiscard]] static Status read_json(JsonValue value, MoveState& target) {
    RecordedSettings settings{target.settings};
    return read_migration_state(value, target, Field{"migrationConfiguration", settings},
                                Nested{"sourceState", Field{"syncAddress", target.source_sync}},
                                Nested{"targetState", Field{"syncAddress", target.target_sync}});
}

[[nodiscard]] static Status read_json(JsonValue value, VolumeStatus& target) {
    return read_members(value, Field{"name", target.name}, Field{"phase", target.phase},
                        Field{"message", target.message},
                        Nested{"hotplugVolume", Field{"attachPodName", target.pod}});
}

[[nodiscard]] static Status read_json(JsonValue value, Manager& target) {
    return read_members(value, Field{"manager", target.name},
                        Field{"subresource", target.subresource}, Field{"time", target.at});
}

[[nodiscard]] static Status read_json(JsonValue value, Presence& target) {
    target.there = true;
    return read_map(value,
                    [](std::string_view /*key*/, JsonValue /*value*/) -> Status { return {}; });
}

[[nodiscard]] static Status read_json(JsonValue value, EventObject& target) {
    auto& event = target.event;
    return read_members(value, Field{"kind", event.kind}, Field{"namespace", event.space},
                        Field{"name", event.name}, Field{"uid", event.uid});
}

[[nodiscard]] static Status read_json(JsonValue value, SendTo& target) {
    return read_members(value, Field{"connectURL", target.url.emplace()});
}

[[nodiscard]] static Status read_json(JsonValue value, Beat& target) {
    WallTime at;
    if (read_json(value, at)) {
        target.at = std::max(target.at, std::optional{at});
    }
    return {};
}

[[nodiscard]] static Status read_json(JsonValue value, MoveAnnotations& target) {
    auto& move = target.move;
    const auto take = [&move](std::string_view key, JsonValue item) -> Status {
        if (key == evacuation_annotation) {
            return read_json(item, move.evacuation.emplace());
        }
        if (key == workload_update_annotation) {
            return read_json(item, move.workload_update.emplace());
        }
        return {};
    };
    return read_annotations(value, move.annotations, take);
}

[[nodiscard]] static Status read_json(JsonValue value, NodeCondition& target) {
    auto& condition = target.condition;
    return read_members(value, Field{"type", condition.type}, Field{"status", condition.status},
                        Field{"reason", condition.reason}, Field{"message", condition.message},
                        Field{"lastTransitionTime", condition.since},
                        Field{"lastHeartbeatTime", target.heartbeat});
}

namespace {

/// Of the entries that write no status, the earliest.
SharedText first_of(const std::vector<Manager>& managers) {
    const Manager* first = nullptr;
    for (const auto& each : managers) {
        if (each.subresource.empty() && (first == nullptr || each.at < first->at)) {
            first = &each;
        }
    }
    return first == nullptr ? SharedText{} : first->name;
}

bool is_asked_about(const SeenEvent& event) {
    constexpr std::array<std::string_view, 7> storage_and_kubevirt{
        "DataVolume", "PersistentVolumeClaim", "PersistentVolume", "Volume", "Engine", "Replica",
        "KubeVirt"};
    const auto name = event.name.view();
    const bool of_workload = event.kind == "DaemonSet" || event.kind == "ReplicaSet";
    if ((event.warning || event.reason == "Remount" || event.reason == "ExternalProvisioning") &&
        (std::ranges::count(storage_and_kubevirt, event.kind.view()) > 0 ||
         (of_workload && name.starts_with("virt-")) ||
         (event.kind == "Pod" && (name.starts_with("importer-") || name.starts_with("cdi-") ||
                                  name.ends_with("-source-pod"))))) {
        return true;
    }
    constexpr std::array<std::string_view, 5> kinds{"Node", "Pod", "VirtualMachine",
                                                    "VirtualMachineInstance",
                                                    "VirtualMachineInstanceMigration"};
    const bool known = std::find(kinds.begin(), kinds.end(), event.kind.view()) != kinds.end();
    return known &&
           (event.kind != "Pod" || event.name.view().starts_with("virt-") ||
            event.name.view().starts_with("hp-volume-") || name.starts_with("share-manager-"));
}

}  // namespace

Result<VmiRecord> decode_vmi_record(JsonObject& object) {
    VmiRecord vmi;
    ActivePods active_pods{vmi.active_pods};
    Controlled controlled{vmi.controlled, vmi.has_vm};
    SharedText requested;
    QuantityText guest_memory{vmi.memory};
    QuantityText requested_memory{requested};
    std::vector<MigratedSize> migrated;
    auto status = object.read(
        metadata(
            vmi.meta, Field{"ownerReferences", controlled},
            Field{"creationTimestamp", vmi.creation}, Field{"deletionTimestamp", vmi.deletion},
            Nested{"annotations", Field{"kubevirt.io/eviction-source", vmi.eviction_source}},
            Nested{"labels", Field{"kubevirt.io/outdatedLauncherImage", vmi.outdated_launcher}}),
        Nested{"spec", Field{"evictionStrategy", vmi.eviction_strategy},
               Field{"terminationGracePeriodSeconds", vmi.shutdown_grace},
               Field{"startStrategy", vmi.start_strategy}, Field{"volumes", vmi.volumes},
               Nested{"domain", Nested{"memory", Field{"guest", guest_memory}},
                      Nested{"resources", Nested{"requests", Field{"memory", requested_memory}}}}},
        Nested{"status", Field{"phase", vmi.phase}, Field{"reason", vmi.reason},
               Field{"nodeName", vmi.node}, Field{"evacuationNodeName", vmi.evacuation_node},
               Field{"selinuxContext", vmi.selinux_context}, Field{"conditions", vmi.conditions},
               Field{"activePods", active_pods}, Field{"phaseTransitionTimestamps", vmi.phases},
               Field{"migrationMethod", vmi.migration_method}, Field{"migratedVolumes", migrated},
               Field{"migrationState", vmi.move}, Field{"volumeStatus", vmi.hotplugged}});
    std::erase_if(vmi.volumes, [](const VolumeRecord& each) { return each.claim.empty(); });
    std::erase_if(vmi.hotplugged, [](const VolumeStatus& each) { return each.phase.empty(); });
    vmi.volumes.shrink_to_fit();
    vmi.hotplugged.shrink_to_fit();
    if (vmi.memory.empty()) {
        vmi.memory = requested;
    }
    for (const auto& volume : migrated) {
        vmi.migrated_sizes.push_back(volume.size);
    }
    return decoded(std::move(vmi), std::move(status));
}

Result<MoveRecord> decode_move_record(JsonObject& object) {
    MoveRecord move;
    MoveAnnotations annotations{move};
    std::vector<Manager> managers;
    SendTo send_to{move.send_to};
    Presence receive{move.receives};
    auto status = object.read(
        metadata(move.meta, Field{"annotations", annotations},
                 Nested{"labels", Field{"kubevirt.io/volume-update-migration", move.volume_update}},
                 Field{"managedFields", managers}, Field{"creationTimestamp", move.creation},
                 Field{"deletionTimestamp", move.deletion}),
        Nested{"spec", Field{"vmiName", move.vmi_name}, Field{"priority", move.priority},
               Field{"sendTo", send_to}, Field{"receive", receive}},
        Nested{"status", Field{"phase", move.phase}, Field{"conditions", move.conditions},
               Field{"phaseTransitionTimestamps", move.phases},
               Field{"migrationState", move.state}});
    move.creator = first_of(managers);
    return decoded(std::move(move), std::move(status));
}

Result<PodRecord> decode_pod_record(JsonObject& object) {
    PodRecord pod;
    std::vector<ContainerStatus> states;
    std::vector<ContainerStatus> init_states;
    std::vector<ContainerSpec> specs;
    std::vector<VolumeRecord> volumes;
    auto status = object.read(
        metadata(
            pod.meta,
            Nested{"labels", Field{"kubevirt.io", pod.role},
                   Field{"app.kubernetes.io/name", pod.app}, Field{"cdi.kubevirt.io", pod.cdi_role},
                   Field{"kubevirt.io/created-by", pod.vmi_uid},
                   Field{"kubevirt.io/migrationJobUID", pod.migration_uid}},
            Nested{"annotations", Field{"kubevirt.io/domain", pod.vmi_name}},
            Field{"creationTimestamp", pod.creation}, Field{"deletionTimestamp", pod.deletion},
            Field{"deletionGracePeriodSeconds", pod.deletion_grace}),
        Nested{"spec", Field{"nodeName", pod.node}, Field{"containers", specs},
               Field{"tolerations", pod.tolerations}, Field{"volumes", volumes}},
        Nested{"status", Field{"phase", pod.phase}, Field{"reason", pod.reason},
               Field{"message", pod.message}, Field{"conditions", pod.conditions},
               Field{"containerStatuses", states}, Field{"initContainerStatuses", init_states}});
    pod.containers = containers_of(states, specs);
    pod.init_containers = containers_of(init_states, {});
    if (pod.vmi_uid.empty()) {
        std::ranges::copy_if(volumes, std::back_inserter(pod.volumes),
                             [](const VolumeRecord& each) { return !each.claim.empty(); });
    }
    return decoded(std::move(pod), std::move(status));
}

Result<NodeRecord> decode_node_record(JsonObject& object) {
    NodeRecord node;
    std::vector<NodeCondition> conditions;
    Beat handler{node.heartbeat};
    auto status = object.read(
        metadata(node.meta, Field{"creationTimestamp", node.creation},
                 Nested{"labels", Field{"kubevirt.io/schedulable", node.schedulable}},
                 Nested{"annotations", Field{"kubevirt.io/heartbeat", handler}}),
        Nested{"spec", Field{"unschedulable", node.unschedulable}, Field{"taints", node.taints}},
        Nested{"status", Field{"conditions", conditions}});
    node.handler_heartbeat = node.heartbeat;
    for (auto& each : conditions) {
        node.heartbeat = std::max(node.heartbeat, each.heartbeat);
        node.conditions.push_back(std::move(each.condition));
    }
    return decoded(std::move(node), std::move(status));
}

Result<StatusRecord> decode_status_record(JsonObject& object) {
    StatusRecord record;
    auto status = object.read(
        metadata(record.meta, Field{"creationTimestamp", record.creation},
                 Field{"deletionTimestamp", record.deletion}),
        Nested{"spec", Field{"volumeName", record.volume},
               Nested{"workloadUpdateStrategy",
                      Field{"workloadUpdateMethods", record.update_methods}}},
        Nested{"status", Field{"phase", record.phase}, Field{"conditions", record.conditions},
               Field{"progress", record.progress}, Field{"restartCount", record.restarts}});
    return decoded(std::move(record), std::move(status));
}

Result<StatusRecord> decode_storage_volume(JsonObject& object) {
    StatusRecord record;
    std::string remount;  // Longhorn writes an empty text for "never"
    auto status =
        object.read(metadata(record.meta),
                    Nested{"status", Field{"robustness", record.robustness},
                           Field{"remountRequestedAt", remount},
                           Nested{"kubernetesStatus", Field{"namespace", record.claim_space},
                                  Field{"pvcName", record.claim}}});
    record.remount_requested = parse_time(remount);
    return decoded(std::move(record), std::move(status));
}

Result<SeenEvent> decode_seen_event(JsonObject& object) {
    SeenEvent event;
    SharedText type;
    EventTimes times;
    EventObject about{event};
    const auto source = [&event](std::string_view name) {
        return Nested{name, Field{"component", event.source}, Field{"host", event.host}};
    };
    auto status = object.read(
        metadata(event.meta, Nested{"annotations", Field{"starved_resource", event.starved},
                                    Field{"virt-scout.io/domain-event", event.domain_event}}),
        Field{"involvedObject", about}, Field{"regarding", about}, Field{"reason", event.reason},
        Field{"type", type}, Field{"message", event.message}, Field{"note", event.message},
        Field{"reportingComponent", event.reporter}, Field{"reportingController", event.reporter},
        source("source"), source("deprecatedSource"), Field{"lastTimestamp", times.last},
        Field{"deprecatedLastTimestamp", times.last}, Field{"firstTimestamp", times.first},
        Field{"deprecatedFirstTimestamp", times.first}, Field{"eventTime", times.event},
        Nested{"series", Field{"lastObservedTime", times.series}});
    // The volume controller reports a claim that cannot bind as a Normal Event.
    event.warning = type == "Warning" || event.reason == "FailedBinding";
    event.at = times.when();
    event.first = times.first.value_or(times.event.value_or(event.at));
    if (!is_asked_about(event)) {
        event = {.meta = std::move(event.meta)};
    }
    return decoded(std::move(event), std::move(status));
}

}  // namespace scout::kube
