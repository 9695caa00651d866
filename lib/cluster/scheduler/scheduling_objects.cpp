// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/scheduling_objects.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "cluster/model/node_state.h"
#include "cluster/scheduler/read_scheduling.h"
#include "cluster/scheduler/state_claims.h"
#include "kube/kubevirt/read_migration_settings.h"
#include "kube/objects/read_meta.h"
#include "migration/core/quantity.h"

namespace scout::cluster {

namespace scheduling = migration::scheduling;
using kube::Field;
using kube::JsonObject;
using kube::JsonValue;
using kube::Nested;

namespace {

struct NodeAnnotations {
    NodeRoom& room;
};

Status read_json(kube::JsonValue value, NodeAnnotations& target) {
    return kube::read_map(value, [&target](std::string_view key, kube::JsonValue item) -> Status {
        target.room.annotation_keys.push_back(item.texts().get(key));
        if (key == "machineconfiguration.openshift.io/desiredConfig") {
            return read_json(item, target.room.desired_config);
        }
        return key == "machineconfiguration.openshift.io/currentConfig"
                   ? read_json(item, target.room.machine_config)
                   : Status{};
    });
}

/// One of spec.drivers.
struct Driver {
    std::string name;
    std::optional<std::int64_t> most;
};
Status read_json(JsonValue value, Driver& target) {
    return read_members(value, Field{"name", target.name},
                        Nested{"allocatable", Field{"count", target.most}});
}

/// A volume has a member of the name of its kind.
struct VolumeSpec {
    PersistentVolume& object;
    std::vector<std::string>& members;
    std::string reclaim_policy = {};
};
/// The members that decide which claims it can bind to.
Status read_binding_member(std::string_view key, JsonValue item, PersistentVolume& volume) {
    Status done;
    if (item.is_null().value_or(false)) {
        return done;
    }
    if (key == "storageClassName") {
        done = read_json(item, volume.storage_class);
    } else if (key == "accessModes") {
        done = read_json(item, volume.properties.access_modes);
    } else if (key == "volumeMode") {
        volume.properties.is_block = item.text().value_or("") == "Block";
    } else if (key == "capacity") {
        ByteCount size;
        done = read_members(item, Field{"storage", size});
        volume.capacity = size.bytes;
    } else if (key == "claimRef") {
        std::string ns;
        std::string name;
        done = read_members(item, Field{"namespace", ns}, Field{"name", name});
        volume.claim = scheduling::claim_key(ns, name);
    }
    return done;
}
Status read_json(JsonValue value, VolumeSpec& target) {
    return read_map(value, [&target](std::string_view key, JsonValue item) -> Status {
        auto& volume = target.object.volume;
        target.members.emplace_back(key);
        if (key == "csi") {
            return read_members(item, Field{"driver", volume.driver},
                                Field{"volumeHandle", volume.handle});
        }
        if (key == "persistentVolumeReclaimPolicy") {
            target.reclaim_policy = item.text().value_or("");
        }
        if (key == "nodeAffinity") {
            NodeTerms terms{volume.node_terms};
            return read_members(item, Field{"required", terms});
        }
        return read_binding_member(key, item, target.object);
    });
}

struct ClaimAnnotations {
    VolumeClaim& claim;
    bool is_bind_completed = false;
};
Status read_json(JsonValue value, ClaimAnnotations& target) {
    return kube::read_annotations(
        value, target.claim.annotations, [&target](std::string_view key, JsonValue item) {
            target.is_bind_completed =
                target.is_bind_completed || key == "pv.kubernetes.io/bind-completed";
            return key == selected_node_annotation ? read_json(item, target.claim.selected_node)
                                                   : Status{};
        });
}

struct ClaimOwner {
    kube::SharedText kind;
    std::string name;
};
Status read_json(JsonValue value, ClaimOwner& target) {
    return read_members(value, Field{"kind", target.kind}, Field{"name", target.name});
}

/// A quota's amounts, under names such as "requests.cpu" and "count/pods".
struct QuotaAmounts {
    scheduling::Resources& target;
};
Status read_json(JsonValue value, QuotaAmounts& amounts) {
    return read_map(value, [&amounts](std::string_view name, JsonValue item) -> Status {
        kube::SharedText text;
        kube::QuantityText quantity{text};
        if (auto done = read_json(item, quantity); !done) {
            return done;
        }
        const auto amount = migration::Quantity::parse(text.view());
        if (!amount) {
            return fail(amount.error());
        }
        const bool cpu = name == "cpu" || name == "requests.cpu" || name == "limits.cpu";
        amounts.target[std::string{name}] = static_cast<std::int64_t>(
            std::min<std::uint64_t>(cpu ? amount->thousandths_rounded_up() : amount->rounded_up(),
                                    std::numeric_limits<std::int64_t>::max()));
        return {};
    });
}

struct QuotaScope {
    migration::NodeRequirement scope;
};
Status read_json(JsonValue value, QuotaScope& target) {
    auto& [name, op, values] = target.scope;
    return read_members(value, Field{"scopeName", name}, Field{"operator", op},
                        Field{"values", values});
}

struct TopologyLabel {
    migration::NodeRequirement wanted{.key = {}, .op = "In", .values = {}};
};
Status read_json(JsonValue value, TopologyLabel& target) {
    return read_members(value, Field{"key", target.wanted.key},
                        Field{"values", target.wanted.values});
}

/// One of a StorageClass's allowedTopologies.
struct AllowedTopology {
    std::vector<TopologyLabel> labels;
};
Status read_json(JsonValue value, AllowedTopology& target) {
    return read_members(value, Field{"matchLabelExpressions", target.labels});
}

/// Kinds of volumes that CSI migration translates.
constexpr std::array<std::string_view, 7> translated_kinds{
    "gcePersistentDisk", "awsElasticBlockStore", "azureDisk", "azureFile", "cinder",
    "vsphereVolume",     "portworxVolume"};

bool is_translated(const std::vector<std::string>& members) {
    return std::any_of(members.begin(), members.end(), [](const std::string& member) {
        return std::find(translated_kinds.begin(), translated_kinds.end(), member) !=
               translated_kinds.end();
    });
}

}  // namespace

Result<NodeRoom> decode_node_room(JsonObject& object) {
    NodeRoom room;
    scheduling::Resources allocatable;
    Amounts amounts{allocatable};
    std::string version;
    NodeAnnotations annotations{room};
    auto status = object.read(metadata(room.meta, Field{"annotations", annotations}),
                              Nested{"status", Field{"allocatable", amounts},
                                     Nested{"nodeInfo", Field{"kubeletVersion", version},
                                            Field{"osImage", room.os_image}}});
    if (constexpr std::string_view major = "v1."; version.starts_with(major)) {
        std::from_chars(version.data() + major.size(), version.data() + version.size(),
                        room.kubelet_minor);
    }
    if (!allocatable.empty()) {
        room.allocatable = std::move(allocatable);
    }
    return kube::decoded(std::move(room), std::move(status));
}

Result<NetworkDefinition> decode_network_definition(JsonObject& object) {
    NetworkDefinition definition;
    auto status = object.read(metadata(definition.meta));
    return kube::decoded(std::move(definition), std::move(status));
}

Result<CsiNode> decode_csi_node(JsonObject& object) {
    CsiNode node;
    std::vector<Driver> drivers;
    auto status = object.read(metadata(node.meta), Nested{"spec", Field{"drivers", drivers}});
    for (const auto& driver : drivers) {
        node.drivers.push_back(driver.name);
        if (driver.most) {
            node.limits[driver.name] = *driver.most;
        }
    }
    return kube::decoded(std::move(node), std::move(status));
}

/// The scheduler takes a claim for bound when the annotation says that binding has been completed.
Result<VolumeClaim> decode_volume_claim(JsonObject& object) {
    VolumeClaim out;
    auto& claim = out.claim;
    auto& modes = out.access_modes;
    std::optional<WallTime> deletion;
    ClaimAnnotations annotations{out};
    std::vector<ClaimOwner> owners;
    LabelSelectorOf selector{out.selector};
    ByteCount request;
    ByteCount capacity;
    std::string source;
    std::string mode;
    std::string phase;
    auto status = object.read(
        metadata(out.meta, Field{"deletionTimestamp", deletion},
                 Field{"creationTimestamp", out.creation}, Field{"labels", out.labels},
                 Field{"annotations", annotations}, Field{"ownerReferences", owners}),
        Nested{"spec", Field{"volumeName", claim.volume}, Field{"accessModes", modes},
               Field{"storageClassName", out.storage_class}, Field{"volumeMode", mode},
               Field{"selector", selector},
               Nested{"resources", Nested{"requests", Field{"storage", request}}},
               Nested{"dataSource", Field{"name", source}},
               Nested{"dataSourceRef", Field{"name", source}}},
        Nested{"status", Field{"phase", phase}, Nested{"capacity", Field{"storage", capacity}}});
    out.request = request.bytes;
    out.capacity = capacity.bytes;
    out.has_source = !source.empty();
    if (!owners.empty()) {
        out.owner_kind = owners.front().kind;
        out.owner_name = owners.front().name;
    }
    claim.bound = !claim.volume.empty() && annotations.is_bind_completed;
    claim.lost = phase == "Lost";
    out.is_block = mode == "Block";
    claim.deleting = deletion.has_value();
    const auto has = [&modes](const char* access) {
        return std::find(modes.begin(), modes.end(), access) != modes.end();
    };
    claim.one_pod = has("ReadWriteOncePod");
    claim.shared = has("ReadWriteMany");
    return kube::decoded(std::move(out), std::move(status));
}

Result<StorageClass> decode_storage_class(JsonObject& object) {
    StorageClass out;
    std::string binding;
    std::string for_all;
    std::string for_vms;
    std::vector<AllowedTopology> topologies;
    auto status = object.read(
        metadata(
            out.meta,
            Nested{"annotations", Field{"storageclass.kubernetes.io/is-default-class", for_all},
                   Field{"storageclass.kubevirt.io/is-default-virt-class", for_vms}}),
        Field{"provisioner", out.provisioner}, Field{"volumeBindingMode", binding},
        Field{"allowedTopologies", topologies});
    for (auto& topology : topologies) {
        auto& term = out.topologies.emplace_back();
        for (auto& label : topology.labels) {
            term.expressions.push_back(std::move(label.wanted));
        }
    }
    out.waits_for_consumer = binding == "WaitForFirstConsumer";
    out.is_default = for_all == "true";
    out.is_default_for_vms = for_vms == "true";
    return kube::decoded(std::move(out), std::move(status));
}

Result<StateStorage> decode_state_storage(JsonObject& object) {
    StateStorage out;
    auto status = object.read(
        metadata(out.meta),
        Nested{"spec", Nested{"configuration", Field{"vmStateStorageClass", out.storage_class}}});
    return kube::decoded(std::move(out), std::move(status));
}

Result<VolumeAttachment> decode_volume_attachment(JsonObject& object) {
    VolumeAttachment out;
    auto status = object.read(metadata(out.meta),
                              Nested{"spec", Field{"nodeName", out.node},
                                     Nested{"source", Field{"persistentVolumeName", out.volume}}},
                              Nested{"status", Nested{"attachError", Field{"message", out.error}}});
    return kube::decoded(std::move(out), std::move(status));
}

Result<ResourceQuota> decode_resource_quota(JsonObject& object) {
    ResourceQuota out;
    QuotaAmounts hard{out.hard};
    QuotaAmounts used{out.used};
    std::vector<std::string> names;
    std::vector<QuotaScope> selected;
    std::string is_default;
    std::string skips_scaling;
    auto status = object.read(
        metadata(out.meta,
                 Nested{"labels", Field{"resourcequota.management.cattle.io/default-resource-quota",
                                        is_default}},
                 Nested{"annotations",
                        Field{"harvesterhci.io/skipResourceQuotaAutoScaling", skips_scaling}}),
        Nested{"spec", Field{"scopes", names},
               Nested{"scopeSelector", Field{"matchExpressions", selected}}},
        Nested{"status", Field{"hard", hard}, Field{"used", used}});
    for (auto& name : names) {
        out.scopes.push_back({.key = std::move(name), .op = "Exists", .values = {}});
    }
    for (auto& each : selected) {
        out.scopes.push_back(std::move(each.scope));
    }
    out.is_scalable = is_default == "true" && skips_scaling != "true";
    return kube::decoded(std::move(out), std::move(status));
}

Result<QuotaNamespace> decode_quota_namespace(JsonObject& object) {
    QuotaNamespace out;
    std::string text;
    auto status = object.read(
        metadata(out.meta, Nested{"annotations", Field{"field.cattle.io/resourceQuota", text}}));
    boost::system::error_code error;
    const auto quota = boost::json::parse(text, error);
    for (const auto* path : {"/limit/limitsCpu", "/limit/limitsMemory"}) {
        if (const auto* limit = quota.find_pointer(path, error);
            limit != nullptr && limit->is_string()) {
            const auto amount = migration::Quantity::parse(std::string_view{limit->get_string()});
            out.is_managed = out.is_managed || (amount && amount->rounded_up() > 0);
        }
    }
    return kube::decoded(std::move(out), std::move(status));
}

Result<DisruptionBudget> decode_disruption_budget(JsonObject& object) {
    DisruptionBudget out;
    LabelSelectorOf pods{out.pods};
    std::string policy;
    std::int64_t observed = 0;
    std::int64_t allowed = 0;
    std::int64_t healthy = 0;
    std::int64_t desired = 0;
    auto status = object.read(
        metadata(out.meta),
        Nested{"spec", Field{"selector", pods}, Field{"unhealthyPodEvictionPolicy", policy}},
        Nested{"status", Field{"observedGeneration", observed},
               Field{"disruptionsAllowed", allowed}, Field{"currentHealthy", healthy},
               Field{"desiredHealthy", desired}});
    if (observed > 0 || allowed > 0 || desired > 0) {
        out.allowed = allowed > 0 ? allowed : (healthy < desired ? -1 : 0);
    }
    out.evicts_unhealthy = policy == "AlwaysAllow";
    out.needs_healthy = desired > 0;
    return kube::decoded(std::move(out), std::move(status));
}

Result<PersistentVolume> decode_persistent_volume(JsonObject& object) {
    PersistentVolume out;
    auto& volume = out.volume;
    PlainLabels labels{volume.labels};
    std::vector<std::string> members;
    VolumeSpec spec{out, members};
    std::optional<WallTime> deletion;
    auto status = object.read(
        metadata(out.meta, Field{"labels", labels}, Field{"deletionTimestamp", deletion}),
        Field{"spec", spec}, Nested{"status", Field{"phase", out.phase}});
    out.is_retained = spec.reclaim_policy == "Retain";
    out.is_deleting = deletion.has_value();
    volume.translated = is_translated(members);
    return kube::decoded(std::move(out), std::move(status));
}

namespace {

/// By "NAMESPACE/NAME"; none if nothing was told.
template <class Value, class Objects, class Key, class Take>
std::optional<scheduling::ByName<Value>> map_of(const Objects& objects, Key key, Take take) {
    if (objects.empty()) {
        return std::nullopt;
    }
    scheduling::ByName<Value> out;
    out.reserve(objects.size());
    for (const auto& object : objects) {
        out.emplace(key(object.meta), take(object));
    }
    return out;
}

const auto by_name = [](const kube::ObjectMeta& meta) { return meta.name; };
const auto by_space = [](const kube::ObjectMeta& meta) {
    return scheduling::claim_key(meta.space.view(), meta.name);
};

/// Objects by their names. Refers to them.
template <class Object>
std::unordered_map<std::string_view, const Object*> index(const std::vector<Object>& objects) {
    std::unordered_map<std::string_view, const Object*> out;
    for (const auto& object : objects) {
        out.emplace(object.meta.name, &object);
    }
    return out;
}

scheduling::Node node_of(const kube::Node& node) {
    scheduling::Node out;
    out.name = node.meta.name;
    out.labels = node.labels;
    out.unschedulable = node.unschedulable;
    for (const auto& taint : node.taints) {
        out.taints.push_back({taint.key.str(), taint.value.str(), taint.effect.str()});
    }
    return out;
}

auto claims_of(const SchedulingObjects& objects) {
    const auto classes = index(objects.classes);
    return map_of<scheduling::Claim>(objects.claims, by_space, [&classes](const VolumeClaim& each) {
        auto claim = each.claim;
        if (const auto found = classes.find(each.storage_class); found != classes.end()) {
            claim.provisioner = found->second->provisioner;
        }
        return claim;
    });
}

}  // namespace

scheduling::Cluster scheduling_cluster(const std::shared_ptr<const SchedulingObjects>& shared,
                                       const std::vector<kube::Node>& nodes,
                                       const std::vector<kube::LabelledObject>& namespaces) {
    const auto& objects = *shared;
    scheduling::Cluster cluster;
    cluster.nodes.reserve(nodes.size());
    cluster.pods.reserve(objects.pods.size());
    const auto rooms = index(objects.rooms);
    const auto csi_nodes = index(objects.csi_nodes);
    std::unordered_map<std::string_view, std::vector<std::string>> attached;
    for (const auto& each : objects.attachments) {
        attached[each.node].push_back(each.volume);
    }
    for (const auto& node : nodes) {
        auto& one = cluster.nodes.emplace_back(node_of(node));
        if (const auto found = rooms.find(node.meta.name); found != rooms.end()) {
            one.allocatable = found->second->allocatable;
        }
        if (const auto found = csi_nodes.find(node.meta.name); found != csi_nodes.end()) {
            one.volume_limits = found->second->limits;
        }
        if (const auto found = attached.find(node.meta.name); found != attached.end()) {
            one.attached = found->second;
        }
    }
    for (const auto& pod : objects.pods) {
        if (!pod.final) {
            cluster.pods.emplace_back(shared, &pod.pod);
        }
    }
    cluster.spaces = map_of<migration::Labels>(
        namespaces, by_name, [](const auto& each) { return plain_labels(each.labels); });
    cluster.claims = claims_of(objects);
    cluster.volumes = map_of<scheduling::Volume>(objects.volumes, by_name,
                                                 [](const auto& each) { return each.volume; });
    add_next_state_claims(objects, cluster);
    return cluster;
}

}  // namespace scout::cluster
