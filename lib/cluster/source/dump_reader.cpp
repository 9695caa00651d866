// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_reader.h"

#include <algorithm>
#include <optional>

#include "cluster/model/find_vmi.h"
#include "kube/client/resource.h"
#include "kube/json/json.h"

namespace scout::cluster {
namespace {

/// What only a dump wants of a node's conditions: kubelet touches it every few minutes.
struct Beat {
    std::optional<WallTime> at;
};

Status read_json(kube::JsonValue value, Beat& target) {
    return kube::read_members(value, kube::Field{"lastHeartbeatTime", target.at});
}

}  // namespace

DumpReader::DumpReader(const DumpLimits& limits, Onlooker onlooker)
    : walk_(limits,
            [this, onlooker = std::move(onlooker)](kube::JsonObject& object, std::string_view group,
                                                   std::string_view kind) -> Result<bool> {
                if (onlooker) {
                    const auto text = object.raw();
                    const auto seen = text ? onlooker(*text, group, kind) : fail(text.error());
                    if (auto again = seen ? object.rewind() : seen; !again) {
                        return fail(std::move(again.error()));
                    }
                }
                return decode(object, group, kind);
            }) {}

static std::vector<LeftOut> lost_objects(const Collection& collection) {
    return collection.losses({"Node", "KubeVirt", "VirtualMachineInstance",
                              "VirtualMachineInstanceMigration", "Pod", "CPUProfile", "ScoutConfig",
                              "MigrationPolicy", "Namespace", "Plugin", "PersistentVolumeClaim",
                              "PersistentVolume", "CSINode", "StorageClass", "VolumeAttachment",
                              "ResourceQuota", "PodDisruptionBudget"});
}

Dump DumpReader::take() {
    auto kubevirts = kubevirts_.take();
    tell_all_but_one(kubevirts);
    auto scheduling = std::make_shared<SchedulingObjects>();
    scheduling->csi_nodes = csi_nodes_.take();
    scheduling->claims = claims_.take();
    scheduling->volumes = volumes_.take();
    scheduling->classes = classes_.take();
    scheduling->attachments = attachments_.take();
    scheduling->quotas = quotas_.take();
    scheduling->budgets = budgets_.take();
    scheduling->knows_budgets = walk_.kinds().contains("PodDisruptionBudget");
    Objects objects{.nodes = {},
                    .kubevirts = std::move(kubevirts),
                    .vmis = {},
                    .migrations = migrations_.take(),
                    .launchers = {},
                    .profiles = profiles_.take(),
                    .configs = configs_.take(),
                    .policies = policies_.take(),
                    .namespaces = namespaces_.take(),
                    .plugins = plugins_.take()};
    auto left_out = lost_objects(collection());
    if (all_components_ && std::ranges::count(left_out, "Pod", &LeftOut::kind) == 0) {
        objects.components = components_.take();
    }
    TakeApart apart(objects, *scheduling, left_out);
    apart.take(nodes_.take());
    apart.take(vmis_.take());
    apart.take(pods_.take());
    for (auto& each : left_out) {
        walk_.leave_out(std::move(each));
    }
    objects.scheduling = std::move(scheduling);
    return {.objects = std::move(objects),
            .left_out = walk_.take_left_out(),
            .files = walk_.files(),
            .moment = std::max(moment_, collection().time),
            .other_kinds = walk_.other_kinds(),
            .kinds = walk_.kinds(),
            .aggregator_status = std::move(aggregator_status_)};
}

/// A cluster has one KubeVirt; which of several counts must not stay unsaid.
void DumpReader::tell_all_but_one(const std::vector<kube::KubeVirt>& kubevirts) {
    const auto* counts = kubevirt_in_force(kubevirts);
    for (const auto& kubevirt : kubevirts) {
        if (counts != nullptr && !kubevirt.phase.empty() && &kubevirt != counts) {
            walk_.leave_out(
                {.place = full_name(kubevirt.meta),
                 .reason = "a second KubeVirt object has a phase, but a cluster has only one; " +
                           full_name(counts->meta) + " is used",
                 .loss = Loss::none});
        }
    }
}

Result<bool> DumpReader::decode(kube::JsonObject& object, std::string_view group,
                                std::string_view kind) {
    if (kind == "Node" && group.empty()) {
        return decode_node(object);
    }
    if (kind == "Pod" && group.empty()) {
        return decode_pod(object);
    }
    if (kind == "AggregatorStatus") {
        const auto text = object.raw();
        if (!text) {
            return fail(text.error());
        }
        aggregator_status_ = *text;
        return false;  // It is not one of the cluster's objects.
    }
    // Entries of typed lists do not say their group: the kinds are ours and KubeVirt's alone.
    if (kind == "CPUProfile" && (group == our_group || group.empty())) {
        return profiles_.put(walk_, decode_cpu_profile(object));
    }
    if (group == kubevirt_group || group.empty()) {
        if (kind == "VirtualMachineInstance") {
            return vmis_.put(walk_, decode_vmi_and_wishes(object));
        }
        if (kind == "VirtualMachineInstanceMigration") {
            return migrations_.put(walk_, kube::decode_migration(object));
        }
        if (kind == "KubeVirt") {
            return kubevirts_.put(walk_, kube::decode_kubevirt(object));
        }
    }
    return decode_protecting(object, group, kind);
}

Result<bool> DumpReader::decode_protecting(kube::JsonObject& object, std::string_view group,
                                           std::string_view kind) {
    const auto is = [group, kind](const kube::Resource& resource) {
        return kind == resource.kind && (group == resource.group || group.empty());
    };
    if (is(kube::resources::namespaces())) {
        return namespaces_.put(walk_, kube::decode_labelled(object));
    }
    if (is(kube::resources::migration_policies())) {
        return policies_.put(walk_, kube::decode_migration_policy(object));
    }
    if (is(kube::resources::scout_configs())) {
        return configs_.put(walk_, kube::decode_scout_config(object));
    }
    if (kind == "ResourceQuota" && group.empty()) {
        return quotas_.put(walk_, decode_resource_quota(object));
    }
    if (kind == "PodDisruptionBudget" && (group == "policy" || group.empty())) {
        return budgets_.put(walk_, decode_disruption_budget(object));
    }
    // Others have plugins too.
    return is(kube::resources::plugins()) ? plugins_.put(walk_, kube::decode_plugin(object))
                                          : decode_storage(object, group, kind);
}

Result<bool> DumpReader::decode_storage(kube::JsonObject& object, std::string_view group,
                                        std::string_view kind) {
    if (kind == "PersistentVolumeClaim" && group.empty()) {
        return claims_.put(walk_, decode_volume_claim(object));
    }
    if (kind == "PersistentVolume" && group.empty()) {
        return volumes_.put(walk_, decode_persistent_volume(object));
    }
    if (kind == "StorageClass" && (group == "storage.k8s.io" || group.empty())) {
        return classes_.put(walk_, decode_storage_class(object));
    }
    if (kind == "VolumeAttachment" && (group == "storage.k8s.io" || group.empty())) {
        return attachments_.put(walk_, decode_volume_attachment(object));
    }
    if (kind == "CSINode" && (group == "storage.k8s.io" || group.empty())) {
        return csi_nodes_.put(walk_, decode_csi_node(object));
    }
    return false;
}

Result<bool> DumpReader::decode_pod(kube::JsonObject& object) {
    const auto text = object.raw();
    if (auto again = text ? object.rewind() : fail(text.error()); !again) {
        return fail(std::move(again.error()));
    }
    // Saves decoding the pods of others once more.
    const auto mentions = [&text](std::string_view word) {
        return text->find(word) != std::string_view::npos;
    };
    if (mentions("\"virt-handler\"") || mentions("\"virt-api\"") ||
        mentions("\"virt-controller\"")) {
        auto pod = kube::decode_aside(object, &kube::decode_component_pod);
        if ((!pod || pod->component) && !components_.put(walk_, std::move(pod))) {
            all_components_ = false;
        }
    }
    return pods_.put(walk_, decode_launcher_and_pod(object));
}

/// Heartbeats are of no use but here: in an informer they would make every node a changed one.
Result<bool> DumpReader::decode_node(kube::JsonObject& object) {
    auto node = decode_node_and_room(object);
    if (!node) {
        return fail(std::move(node.error()));
    }
    std::optional<WallTime> heartbeat;
    std::vector<Beat> beats;
    if (auto again = object.rewind(); !again) {
        return fail(std::move(again.error()));
    }
    // What is no time says nothing.
    static_cast<void>(object.read(
        kube::Nested{"metadata",
                     kube::Nested{"annotations", kube::Field{"kubevirt.io/heartbeat", heartbeat}}},
        kube::Nested{"status", kube::Field{"conditions", beats}}));
    const auto see = [this](const std::optional<WallTime>& time) {
        moment_ = std::max(moment_, time.value_or(WallTime{}));
    };
    see(heartbeat);
    for (const auto& beat : beats) {
        see(beat.at);
    }
    for (const auto& taint : node->main.taints) {
        see(taint.added);
    }
    for (const auto& condition : node->main.conditions) {
        see(condition.since);
    }
    return nodes_.put(walk_, std::move(node));
}

}  // namespace scout::cluster
