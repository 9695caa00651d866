// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/byte_text.h"
#include "cluster/disks/disk_plan.h"
#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster::disks {

/// What the objects show of one storage class.
struct ClassInfo {
    const StorageClass* object = nullptr;  ///< static volumes need none
    bool is_static = true;
    bool is_csi = false;
    bool has_volumes = false;
    bool shows_free_volumes = true;
    /// It provisions at once, and a volume reaches only some of its nodes.
    bool binds_blindly = false;
    std::vector<const PersistentVolume*> free = {};  ///< the smallest first
    /// Unbound, but not free: a pending claim selects them, so they may hold data for it.
    std::map<const PersistentVolume*, const VolumeClaim*> awaited = {};
    std::vector<const StorageCapacity*> capacities = {};
    /// By its StorageProfile, or else by its bound claims.
    std::vector<ClaimProperties> supported = {};
};

/// What a class offers on one node.
struct NodeStorage {
    bool is_served = false;  ///< the class may provision volumes there
    std::vector<const PersistentVolume*> free = {};
    std::vector<const StorageCapacity*> capacities = {};
};

/// Sorts the storage by class and node, on first use. Refers to the objects.
class StorageIndex {
public:
    explicit StorageIndex(const Objects& objects) : objects_(&objects) {}

    [[nodiscard]] const Objects& objects() const { return *objects_; }
    /// Empty if the objects have none.
    [[nodiscard]] const SchedulingObjects& scheduling() const;
    [[nodiscard]] bool is_listed(std::string_view kind) const {
        return scheduling().storage.listed.contains(kind);
    }
    /// Such a volume may still be declared ReadWriteMany. False for null.
    [[nodiscard]] bool is_on_one_node(const PersistentVolume* volume) const;
    /// Whether the volume has the disk's access mode and volume mode.
    [[nodiscard]] bool has_modes(const PersistentVolume& volume, const PlannedDisk& disk) const;
    /// Also checks the size and the selector.
    [[nodiscard]] bool suits(const PersistentVolume& volume, const PlannedDisk& disk) const;
    [[nodiscard]] const ClassInfo& of(const std::string& storage_class) const;
    [[nodiscard]] const NodeStorage& on(const ClassInfo& storage, const kube::Node& node) const;

private:
    [[nodiscard]] bool serves(const ClassInfo& storage, const kube::Node& node) const;
    [[nodiscard]] bool has_narrow_volumes(const ClassInfo& storage) const;

    const Objects* objects_;
    mutable std::map<std::string, ClassInfo> classes_;
    mutable std::map<std::pair<const ClassInfo*, const kube::Node*>, NodeStorage> nodes_;
};

[[nodiscard]] inline std::string size_text(std::int64_t bytes) {
    return byte_text(static_cast<std::uint64_t>(bytes < 0 ? 0 : bytes));
}

}  // namespace scout::cluster::disks
