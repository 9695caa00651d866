// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "cluster/scheduler/scheduling_objects.h"
#include "kube/objects/node.h"

/// Which existing PersistentVolumes a claim can bind to.
namespace scout::cluster {

/// Whether nothing provisions volumes for the class. `storage` is null if it has no object.
[[nodiscard]] inline bool is_static_class(const StorageClass* storage) {
    return storage == nullptr || storage->provisioner == "kubernetes.io/no-provisioner";
}

[[nodiscard]] inline bool is_free_volume(const PersistentVolume& volume) {
    return volume.phase == "Available" && volume.claim.empty() && !volume.is_deleting;
}

[[nodiscard]] inline bool volume_reaches(const PersistentVolume& volume, const kube::Node& node) {
    const auto& terms = volume.volume.node_terms;
    return !terms || migration::matches(*terms, node.labels, node.meta.name);
}

/// The volumes that an unbound claim can get. None if its class provisions volumes, or if the input
/// does not show them. An older dump may give too many, because it lacks their phase and mode.
[[nodiscard]] std::optional<std::vector<const PersistentVolume*>> matching_volumes(
    const SchedulingObjects& objects, const VolumeClaim& claim);

}  // namespace scout::cluster
