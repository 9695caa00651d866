// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/state_claims.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/scheduler/scheduling_objects.h"
#include "migration/placement/node_selector.h"
#include "migration/scheduler/cluster.h"

namespace scout::cluster {
namespace {

namespace scheduling = migration::scheduling;

/// As getStorageClass(), which takes any one of several defaults.
std::vector<const StorageClass*> state_classes(const SchedulingObjects& objects) {
    if (objects.state_storage.size() != 1) {
        return {};
    }
    const auto& name = objects.state_storage.front().storage_class;
    const bool has_own = std::ranges::any_of(objects.classes, &StorageClass::is_default_for_vms);
    std::vector<const StorageClass*> out;
    for (const auto& each : objects.classes) {
        const bool is_default = has_own ? each.is_default_for_vms : each.is_default;
        if (name.empty() ? is_default : each.meta.name == name) {
            out.push_back(&each);
        }
    }
    return out;
}

/// Excludes the nodes that lack the driver. A provisioner that no node has is no CSI driver.
migration::NodeSelectorTerm with_driver_term(const SchedulingObjects& objects,
                                             const scheduling::Cluster& cluster,
                                             const std::string& driver) {
    std::set<std::string_view> lacking;
    for (const auto& node : objects.csi_nodes) {
        if (std::ranges::count(node.drivers, driver) == 0) {
            lacking.insert(node.meta.name);
        }
    }
    migration::NodeRequirement others{
        .key = std::string{migration::hostname_label}, .op = "NotIn", .values = {}};
    for (const auto& node : cluster.nodes) {
        if (lacking.contains(node.name)) {
            others.values.emplace_back(node.labels.find(others.key).value_or(node.name));
        }
    }
    if (others.values.empty() || lacking.size() == objects.csi_nodes.size()) {
        return {};
    }
    return {.expressions = {others}, .fields = {}};
}

std::set<std::string_view> volumes_of_class(const SchedulingObjects& objects,
                                            const StorageClass& storage) {
    std::set<std::string_view> names;
    for (const auto& each : objects.claims) {
        if (each.storage_class == storage.meta.name) {
            names.insert(each.claim.volume);
        }
    }
    return names;
}

/// Whether a present volume of the class reaches fewer of KubeVirt's nodes than `next` would.
bool has_narrower_volume(const SchedulingObjects& objects, const scheduling::Cluster& cluster,
                         const StorageClass& storage, const scheduling::Volume& next) {
    const auto reaches = [](const scheduling::Volume& volume, const scheduling::Node& node) {
        return !volume.node_terms || migration::matches(*volume.node_terms, node.labels, {});
    };
    const auto names = volumes_of_class(objects, storage);
    const auto sample = std::ranges::find_if(objects.volumes, [&names](const auto& each) {
        return each.volume.node_terms && names.contains(each.meta.name);
    });
    return sample != objects.volumes.end() &&
           std::ranges::any_of(cluster.nodes,
                               [&next, &sample, &reaches](const scheduling::Node& node) {
                                   return node.labels.contains("kubevirt.io/schedulable") &&
                                          reaches(next, node) && !reaches(sample->volume, node);
                               });
}

/// None if the volume's nodes are decided without regard to the pod.
std::optional<scheduling::Volume> next_state_volume(const SchedulingObjects& objects,
                                                    const scheduling::Cluster& cluster) {
    std::optional<scheduling::Volume> out;
    for (const auto* storage : state_classes(objects)) {
        scheduling::Volume next;
        next.driver = storage->provisioner;
        if (const auto terms = migration::merged(storage->topologies,
                                                 with_driver_term(objects, cluster, next.driver));
            !terms.empty()) {
            next.node_terms = terms;
        }
        if (next.driver == "kubernetes.io/no-provisioner" ||
            (out && out->node_terms != next.node_terms) ||
            (!storage->waits_for_consumer &&
             has_narrower_volume(objects, cluster, *storage, next))) {
            return std::nullopt;
        }
        out = next;
    }
    return out;
}

}  // namespace

void add_next_state_claims(const SchedulingObjects& objects, scheduling::Cluster& cluster) {
    const auto is_replaced = [](const VolumeClaim& each) {
        return !each.claim.shared && each.meta.name.starts_with(state_claim_prefix);
    };
    auto volume = std::ranges::any_of(objects.claims, is_replaced)
                      ? next_state_volume(objects, cluster)
                      : std::nullopt;
    for (const auto& each : objects.claims) {
        if (volume && cluster.claims && cluster.volumes && is_replaced(each)) {
            const auto key =
                scheduling::claim_key(each.meta.space.view(), next_state_claim(each.meta.name));
            volume->handle = key;
            cluster.volumes->emplace(key, *volume);
            cluster.claims->emplace(
                key,
                scheduling::Claim{.volume = key, .provisioner = volume->driver, .bound = true});
        }
    }
}

void forget_doubtful_state_class(SchedulingObjects& objects) {
    for (const auto* storage : state_classes(objects)) {
        const auto names = volumes_of_class(objects, *storage);
        const auto is_own = [&names](const auto& each) { return names.contains(each.meta.name); };
        const auto is_limited = [&is_own](const auto& each) {
            return each.volume.node_terms && is_own(each);
        };
        if (storage->topologies.empty() && (std::ranges::none_of(objects.volumes, is_own) ||
                                            std::ranges::any_of(objects.volumes, is_limited))) {
            objects.state_storage.clear();
        }
    }
}

std::string next_state_claim_doubt(const SchedulingObjects& objects) {
    const auto classes = state_classes(objects);
    return "KubeVirt creates a new claim for the VM's persistent state, and " +
           (classes.empty()
                ? "the input lacks its StorageClass (vmStateStorageClass of the KubeVirt object, "
                  "or else the default one), or is an older dump without allowedTopologies"
                : "it is not known which nodes can reach a new volume of the StorageClass " +
                      classes.front()->meta.name);
}

}  // namespace scout::cluster
