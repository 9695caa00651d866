// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/disk_state.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "cluster/guard/subject.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster {
namespace guarding {

namespace pointer = kube::pointer;

namespace {

bool mounts(const ScheduledPod* pod, std::string_view claim) {
    return pod != nullptr && std::ranges::count(pod->pod.claims, claim) > 0;
}

/// The pod's claims that are none of these volumes, and do not hold TPM or EFI state.
std::vector<std::string> other_claims(const ScheduledPod* pod,
                                      const std::vector<GuestVolume>& volumes) {
    auto claims = pod == nullptr ? std::vector<std::string>{} : pod->pod.claims;
    std::erase_if(claims, [&volumes](const std::string& claim) {
        return claim.starts_with("persistent-state-for") || has_claim(volumes, claim);
    });
    return claims;
}

/// Empty if the list of migratedVolumes does not have the volume.
std::string_view source_claim(std::span<const boost::json::value> migrated,
                              std::string_view volume) {
    for (const auto& each : migrated) {
        if (pointer::text(each, "/volumeName") == volume) {
            return pointer::text(each, "/sourcePVCInfo/claimName");
        }
    }
    return {};
}

DiskComparison compare_without_guest(const Subject& vm) {
    if (!vm.has_condition("ManualRecoveryRequired") && !vm.has_condition("VolumesChange")) {
        return {};
    }
    const auto migrated =
        pointer::items(vm.next, "/status/volumeUpdateState/volumeMigrationState/migratedVolumes");
    DiskComparison out{.state = DiskState::needs_recovery};
    for (const auto& volume : vm.next_volumes()) {
        if (const auto old = source_claim(migrated, volume.name);
            !old.empty() && old != volume.claim) {
            out.changes.push_back(
                {.volume = volume.name, .current = std::string{old}, .next = volume.claim});
        }
    }
    // KubeVirt clears both conditions once the VM names the old claims again.
    return !migrated.empty() && out.changes.empty() ? DiskComparison{} : out;
}

/// Gives the VMI's volumes the claims that the guest really uses.
DiskState correct_claims(const Subject& vm, std::vector<GuestVolume>& volumes) {
    auto unnamed = other_claims(vm.pod, volumes);
    auto state = DiskState::settled;
    for (auto& volume : volumes) {
        if (volume.claim.empty() || mounts(vm.pod, volume.claim)) {
            continue;
        }
        const auto old =
            source_claim(pointer::items(vm.running, "/status/migratedVolumes"), volume.name);
        const bool pod_differs = !volume.is_hotplugged && !unnamed.empty();
        if (!old.empty() && (!pod_differs || mounts(vm.pod, old))) {
            volume.claim = old;
            state = std::max(state, DiskState::copying);
        } else if (pod_differs) {
            volume.claim = unnamed.front();  // A launcher has its claims in the VMI's order.
            state = vm.has_condition("VolumesChange") && old.empty() ? DiskState::copying
                                                                     : DiskState::split;
        }
        std::erase(unnamed, volume.claim);
    }
    return state;
}

std::vector<ClaimChange> claim_changes(const std::vector<GuestVolume>& used,
                                       const std::vector<GuestVolume>& next) {
    std::vector<ClaimChange> out;
    for (const auto& volume : used) {
        auto successor = std::ranges::find(next, volume.name, &GuestVolume::name);
        if (successor == next.end() && !volume.is_hotplugged && !has_claim(next, volume.claim)) {
            successor = std::ranges::find_if(next, [&used](const GuestVolume& each) {
                return each.is_written_claim() && !has_claim(used, each.claim);
            });
        }
        if (volume.is_written_claim() && successor != next.end() &&
            successor->claim != volume.claim) {
            out.push_back(
                {.volume = volume.name, .current = volume.claim, .next = successor->claim});
        }
    }
    return out;
}

/// A client's migration goes on copying after the VM names the old claims again.
bool target_has_other_claim(const Subject& vm, const std::vector<GuestVolume>& used) {
    return vm.pod != nullptr &&
           std::ranges::any_of(other_claims(vm.target_pod, used),
                               [&vm](const auto& claim) { return !mounts(vm.pod, claim); });
}

}  // namespace
}  // namespace guarding

DiskComparison compare_disks(const guarding::Subject& vm) {
    if (!vm.has_guest()) {
        return guarding::compare_without_guest(vm);
    }
    auto used = vm.running_volumes();
    DiskComparison out{.state = guarding::correct_claims(vm, used)};
    out.changes =
        guarding::claim_changes(used, vm.has_template() ? vm.next_volumes() : vm.running_volumes());
    if (vm.has_condition("ManualRecoveryRequired")) {
        out.state = DiskState::needs_recovery;
        if (out.changes.empty()) {
            out.changes = guarding::compare_without_guest(vm).changes;
        }
    } else if (vm.has_condition("VolumesChange") || guarding::target_has_other_claim(vm, used)) {
        out.state =
            out.changes.empty() ? DiskState::copying : std::max(out.state, DiskState::copying);
    } else if (!out.changes.empty()) {
        out.state = std::max(out.state, DiskState::staged);
    }
    return out;
}

}  // namespace scout::cluster
