// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/static_volumes.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace scout::cluster {
namespace {

bool satisfies_claim(const PersistentVolume& volume, const VolumeClaim& claim) {
    const bool is_older = volume.phase.empty();
    const bool is_block = is_older ? volume.properties.is_block : claim.is_block;
    return (is_older || is_free_volume(volume)) &&
           volume.storage_class.view() == claim.storage_class && volume.capacity >= claim.request &&
           (!claim.selector || matches(*claim.selector, volume.volume.labels)) &&
           std::ranges::all_of(claim.access_modes, [&volume, is_block](const auto& mode) {
               return volume.properties.allows(mode.view(), is_block);
           });
}

}  // namespace

std::optional<std::vector<const PersistentVolume*>> matching_volumes(
    const SchedulingObjects& objects, const VolumeClaim& claim) {
    const auto provisions = [&claim](const StorageClass& each) {
        return each.meta.name == claim.storage_class && !is_static_class(&each);
    };
    const auto& listed = objects.storage.listed;
    if (!listed.contains("StorageClass") || !listed.contains("PersistentVolume") ||
        std::ranges::any_of(objects.classes, provisions)) {
        return std::nullopt;
    }
    std::set<std::string_view> taken;
    for (const auto& each : objects.claims) {
        taken.insert(each.claim.volume);
    }
    const auto key = migration::scheduling::claim_key(claim.meta.space.view(), claim.meta.name);
    std::vector<const PersistentVolume*> out;
    for (const auto& volume : objects.volumes) {
        if (volume.meta.name == claim.claim.volume ||
            (volume.claim == key && volume.phase != "Released")) {
            return std::vector{&volume};
        }
        if (claim.claim.volume.empty() && !taken.contains(volume.meta.name) &&
            satisfies_claim(volume, claim)) {
            out.push_back(&volume);
        }
    }
    return out;
}

}  // namespace scout::cluster
