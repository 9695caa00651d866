// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/pending_copy.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include <fmt/format.h>

namespace scout::cluster {
namespace {

/// 0 if it is not known. KubeVirt sizes disk.img by the smaller of the request and the capacity.
std::int64_t disk_space_of(const VolumeClaim& claim) {
    if (claim.is_block) {
        return claim.capacity;
    }
    return claim.capacity == 0 ? claim.request : std::min(claim.request, claim.capacity);
}

}  // namespace

bool is_too_small(const kube::Vmi& vmi, const VolumeClaim* from, const VolumeClaim* to) {
    if (from == nullptr || to == nullptr || disk_space_of(*to) == 0) {
        return false;
    }
    const auto needed = disk_space_of(*from);
    const auto* change = kube::find_condition(vmi.conditions, "VolumesChange");
    if (change != nullptr && vmi.migration && vmi.migration->end >= change->since &&
        vmi.migration->failure.view().find("destination volume is smaller") != std::string::npos) {
        return disk_space_of(*to) <= needed;  // It may have been enlarged since.
    }
    // A disk.img leaves some of its claim to the file system.
    return disk_space_of(*to) < (from->is_block ? needed : needed / 10 * 9);
}

void check_pending_copy(const VmToCheck& vm, std::vector<Obstacle>& out) {
    const auto* wishes = vm.index == nullptr ? nullptr : vm.index->wishes_of(*vm.vmi);
    if (wishes == nullptr) {
        return;
    }
    const auto claim = [&vm](const std::string& name) {
        const auto& all = vm.objects->scheduling->claims;
        const auto found = std::ranges::find_if(all, [&vm, &name](const VolumeClaim& each) {
            return each.meta.name == name && each.meta.space == vm.vmi->meta.space;
        });
        return found == all.end() ? nullptr : &*found;
    };
    for (std::size_t i = 0; i < std::min(wishes->moved_away.size(), wishes->moved_to.size()); ++i) {
        const auto& from = wishes->moved_away[i];
        const auto& to = wishes->moved_to[i];
        if (is_too_small(*vm.vmi, claim(from), claim(to))) {
            out.push_back(
                {.code = "disk-too-small",
                 .text = fmt::format(
                     "a migration would copy the claim {} to {}, which is too small", from, to)});
        }
    }
}

}  // namespace scout::cluster
