// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/storage_index.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "cluster/guard/by_name.h"
#include "cluster/scheduler/static_volumes.h"

namespace scout::cluster::disks {
namespace {

bool capacity_reaches(const StorageCapacity& capacity, const kube::Node& node) {
    return capacity.nodes && matches(*capacity.nodes, node.labels);
}

void add_volumes(const SchedulingObjects& objects, std::string_view name, ClassInfo& out) {
    std::set<std::string_view> claimed;
    for (const auto& each : objects.claims) {
        claimed.insert(each.claim.volume);
    }
    out.shows_free_volumes = objects.storage.listed.contains("PersistentVolume");
    for (const auto& volume : objects.volumes) {
        if (volume.storage_class != name) {
            continue;
        }
        out.has_volumes = true;
        if (!claimed.contains(volume.meta.name)) {
            out.shows_free_volumes = out.shows_free_volumes && !volume.phase.empty();
            if (is_free_volume(volume)) {
                out.free.push_back(&volume);
            }
        }
    }
    std::ranges::stable_sort(out.free, {}, &PersistentVolume::capacity);
}

void set_aside_awaited(const SchedulingObjects& objects, std::string_view name, ClassInfo& out) {
    for (const auto& claim : objects.claims) {
        const auto& selector = claim.selector;
        if (claim.storage_class != name || !claim.claim.volume.empty() || !selector ||
            selector->empty()) {
            continue;
        }
        for (const auto* volume : out.free) {
            if (matches(*selector, volume->volume.labels)) {
                out.awaited.emplace(volume, &claim);
            }
        }
    }
    std::erase_if(out.free, [&out](const auto* volume) { return out.awaited.contains(volume); });
}

void add_supported(const StorageIndex& index, std::string_view name, ClassInfo& out) {
    const auto* profile = guarding::named(index.scheduling().storage.profiles, "", name);
    if (profile != nullptr && !profile->supported.empty()) {
        out.supported = profile->supported;
        return;
    }
    for (const auto& claim : index.scheduling().claims) {
        const auto is_same = [&claim](const ClaimProperties& each) {
            return each.is_block == claim.is_block && each.access_modes == claim.access_modes;
        };
        if (claim.storage_class == name && claim.claim.bound &&
            std::ranges::none_of(out.supported, is_same) &&
            !(claim.claim.shared && index.is_on_one_node(guarding::named(
                                        index.scheduling().volumes, "", claim.claim.volume)))) {
            out.supported.push_back(
                {.access_modes = claim.access_modes, .is_block = claim.is_block});
        }
    }
}

}  // namespace

const SchedulingObjects& StorageIndex::scheduling() const {
    static const SchedulingObjects none;
    return objects_->scheduling == nullptr ? none : *objects_->scheduling;
}

bool StorageIndex::is_on_one_node(const PersistentVolume* volume) const {
    return volume != nullptr && volume->volume.node_terms &&
           std::ranges::count_if(objects_->nodes, [volume](const kube::Node& node) {
               return volume_reaches(*volume, node);
           }) < 2;
}

bool StorageIndex::has_modes(const PersistentVolume& volume, const PlannedDisk& disk) const {
    return volume.properties.allows(disk.access_mode, disk.is_block) &&
           (disk.access_mode != "ReadWriteMany" || !is_on_one_node(&volume));
}

bool StorageIndex::suits(const PersistentVolume& volume, const PlannedDisk& disk) const {
    return volume.capacity >= disk.min_volume && matches(disk.selector, volume.volume.labels) &&
           has_modes(volume, disk);
}

bool StorageIndex::serves(const ClassInfo& storage, const kube::Node& node) const {
    if (storage.is_static) {
        return false;
    }
    const auto& terms = storage.object->topologies;
    const auto* csi = guarding::named(scheduling().csi_nodes, "", node.meta.name);
    return (terms.empty() || migration::matches(terms, node.labels, node.meta.name)) &&
           (!storage.is_csi || csi == nullptr ||
            std::ranges::count(csi->drivers, storage.object->provisioner) > 0);
}

bool StorageIndex::has_narrow_volumes(const ClassInfo& storage) const {
    const auto misses_a_node = [this, &storage](const auto& object, auto reaches) {
        return std::ranges::any_of(objects_->nodes,
                                   [this, &storage, &object, reaches](const kube::Node& node) {
                                       return node.labels.contains("kubevirt.io/schedulable") &&
                                              !reaches(object, node) && serves(storage, node);
                                   });
    };
    const PersistentVolume* last = nullptr;
    for (const auto& each : scheduling().volumes) {
        if (each.storage_class.view() == storage.object->meta.name &&
            (last == nullptr || last->volume.node_terms != each.volume.node_terms)) {
            last = &each;
            if (misses_a_node(each, &volume_reaches)) {
                return true;
            }
        }
    }
    // A driver may publish capacity for each node although its volumes reach all of them.
    return last == nullptr &&
           std::ranges::any_of(storage.capacities, [&misses_a_node](const auto* each) {
               return each->nodes && misses_a_node(*each, &capacity_reaches);
           });
}

const ClassInfo& StorageIndex::of(const std::string& storage_class) const {
    const auto [entry, is_new] = classes_.try_emplace(storage_class);
    auto& out = entry->second;
    if (!is_new) {
        return out;
    }
    const auto& all = scheduling();
    out.object = guarding::named(all.classes, "", storage_class);
    out.is_static = is_static_class(out.object);
    add_volumes(all, storage_class, out);
    set_aside_awaited(all, storage_class, out);
    if (out.is_static) {
        return out;
    }
    add_supported(*this, storage_class, out);
    for (const auto& each : all.storage.capacities) {
        if (each.storage_class.view() == storage_class) {
            out.capacities.push_back(&each);
        }
    }
    out.is_csi = std::ranges::any_of(all.csi_nodes, [&out](const CsiNode& node) {
        return std::ranges::count(node.drivers, out.object->provisioner) > 0;
    });
    out.binds_blindly = !out.object->waits_for_consumer && has_narrow_volumes(out);
    return out;
}

const NodeStorage& StorageIndex::on(const ClassInfo& storage, const kube::Node& node) const {
    const auto [entry, is_new] = nodes_.try_emplace({&storage, &node});
    auto& out = entry->second;
    if (is_new) {
        out.is_served = serves(storage, node);
        std::ranges::copy_if(storage.free, std::back_inserter(out.free),
                             [&node](const auto* each) { return volume_reaches(*each, node); });
        std::ranges::copy_if(storage.capacities, std::back_inserter(out.capacities),
                             [&node](const auto* each) { return capacity_reaches(*each, node); });
    }
    return out;
}

}  // namespace scout::cluster::disks
