// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/disk_state.h"

#include <algorithm>
#include <span>
#include <string_view>

#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_history.h"
#include "cluster/guard/subject.h"
#include "cluster/placement/pending_copy.h"
#include "cluster/scheduler/static_volumes.h"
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

/// An ended VMI gives its VolumesChange to the VM again after KubeVirt has dropped its record of
/// the copy. KubeVirt does that once the VM names the old claims, or has no strategy.
bool is_leftover_condition(const Subject& vm) {
    if (vm.has_condition("ManualRecoveryRequired") || pointer::has(vm.next, recorded_copies)) {
        return false;
    }
    if (const auto ended = pointer::items(vm.running, "/status/migratedVolumes"); !ended.empty()) {
        return std::ranges::all_of(ended, [&vm](const auto& each) {
            return is_given_up(vm.claim(pointer::text(each, "/sourcePVCInfo/claimName")));
        });
    }
    const auto was_left_by_move = [&vm](const VolumeClaim& each) {
        return is_given_up(&each) && each.annotations.find(disk_move::vm_annotation) == vm.name;
    };
    const auto& all = vm.objects->scheduling;
    return pointer::text(vm.next, "/spec/updateVolumesStrategy") == "Migration" ||
           (all != nullptr &&
            std::ranges::any_of(in_namespace(all->claims, vm.ns), was_left_by_move));
}

DiskComparison compare_without_guest(const Subject& vm) {
    if ((!vm.has_condition("ManualRecoveryRequired") && !vm.has_condition("VolumesChange")) ||
        is_leftover_condition(vm)) {
        return {};
    }
    const auto migrated = pointer::has(vm.next, recorded_copies)
                              ? pointer::items(vm.next, recorded_copies)
                              : pointer::items(vm.running, "/status/migratedVolumes");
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

DiskComparison compare_with_guest(const Subject& vm, std::vector<GuestVolume>& used) {
    DiskComparison out{.state = correct_claims(vm, used)};
    out.changes = claim_changes(used, vm.has_template() ? vm.next_volumes() : vm.running_volumes());
    if (vm.has_condition("ManualRecoveryRequired")) {
        out.state = DiskState::needs_recovery;
        if (out.changes.empty()) {
            out.changes = compare_without_guest(vm).changes;
        }
    } else if (vm.has_condition("VolumesChange") || target_has_other_claim(vm, used)) {
        const bool goes_on =
            target_has_other_claim(vm, used) ||
            (out.state == DiskState::copying && vm.has_condition("RestartRequired"));
        const auto& state = vm.vmi->migration;
        if (out.changes.empty() && goes_on &&
            !(is_migrating(vm.vmi) && state && state->abort_requested)) {
            out.cause = DiskCause::reverted;
        }
        out.state =
            out.changes.empty() ? DiskState::copying : std::max(out.state, DiskState::copying);
    } else if (!out.changes.empty()) {
        out.state = std::max(out.state, DiskState::staged);
    }
    return out;
}

bool has_unfinished_migration(const Subject& vm) {
    return vm.vmi != nullptr &&
           (is_migrating(vm.vmi) ||
            std::ranges::any_of(
                in_namespace(vm.objects->migrations, vm.ns),
                [&vm](const auto& each) { return each.vmi_name == vm.name && !each.is_final(); }));
}

bool is_absent(const Subject& vm, const std::string& claim) {
    return !claim.empty() && vm.objects->guard->all_claims && vm.objects->scheduling != nullptr &&
           vm.claim(claim) == nullptr;
}

DiskCause cause_of_staged(const Subject& vm, const std::vector<ClaimChange>& changes) {
    const auto* refusal = kube::find_condition(vm.vmi->conditions, "VolumesChange");
    if (refusal != nullptr &&
        refusal->message.view().starts_with("One of the destination volumes")) {
        return DiskCause::claim_missing;
    }
    const auto reason =
        vm.vm == nullptr ? "" : vm.vm->conditions.find("RestartRequired").value_or("");
    // Older dumps lack the strategy.
    const bool wants_copy = pointer::text(vm.next, "/spec/updateVolumesStrategy") == "Migration" ||
                            reason.starts_with("cannot migrate the VM") ||
                            reason.starts_with("invalid volumes");
    for (const auto& change : changes) {
        const auto* current = vm.claim(change.current);
        const auto* next = vm.claim(change.next);
        if (wants_copy && is_absent(vm, change.next)) {
            return DiskCause::claim_missing;
        }
        // The guest began on a claim that is older than it, and has moved to a younger one.
        if (current != nullptr && next != nullptr && next->creation && vm.vmi->creation &&
            (next->labels.find(disk_move::role_label) == disk_move::role_old ||
             (vm.vmi->migration && next->creation < current->creation &&
              vm.vmi->creation < current->creation))) {
            return DiskCause::reverted;
        }
    }
    return wants_copy ? DiskCause::rejected : DiskCause::replaced;
}

/// Whether only the VM's own node reaches the volumes that the claim has or can get.
bool is_on_own_node(const Subject& vm, const VolumeClaim& claim) {
    // The scheduler checks volumes before affinity, and gives each node's first reason.
    const auto reasons = vm.unschedulable.substr(0, vm.unschedulable.find(". "));
    const auto has = [reasons](std::string_view part) {
        return reasons.find(part) != std::string_view::npos;
    };
    if (claim.claim.volume.empty() && has(" 1 node(s) didn't match pod anti-affinity") &&
        has("didn't find available persistent volumes") && std::ranges::count(reasons, ',') == 1) {
        return true;
    }
    const auto& all = *vm.objects->scheduling;
    std::vector<const PersistentVolume*> volumes;
    if (claim.claim.volume.empty()) {
        volumes = matching_volumes(all, claim).value_or(volumes);
    } else if (const auto* bound = named(all.volumes, "", claim.claim.volume)) {
        volumes = {bound};
    }
    return !volumes.empty() && vm.objects->nodes.size() > 1 &&
           std::ranges::all_of(vm.objects->nodes, [&vm, &volumes](const auto& node) {
               const auto reaches = [&node](const auto* each) {
                   return volume_reaches(*each, node);
               };
               return std::ranges::any_of(volumes, reaches) == (vm.vmi->node == node.meta.name);
           });
}

DiskCause cause_of_copy(const Subject& vm, const DiskComparison& disks) {
    for (const auto& change : disks.changes) {
        const auto* next = vm.claim(change.next);
        if (is_absent(vm, change.next)) {
            return DiskCause::claim_missing;
        }
        if (is_too_small(*vm.vmi, vm.claim(change.current), next)) {
            return DiskCause::too_small;
        }
        if (next != nullptr && !is_migrating(vm.vmi) && is_on_own_node(vm, *next)) {
            return DiskCause::own_node;
        }
    }
    return disks.has_migration ? DiskCause::running : DiskCause::waiting;
}

/// KubeVirt also asks for a recovery if the guest ended just after it had reached the new claims.
void explain_cut_off(const Subject& vm, const DiskComparison& past, DiskComparison& out) {
    out.cause = DiskCause::cut_off;
    const bool never_bound = std::ranges::any_of(out.changes, [&vm](const ClaimChange& each) {
        const auto* claim = vm.claim(each.next);
        return claim != nullptr && claim->claim.volume.empty();
    });
    out.is_certain = never_bound || (!out.changes.empty() && past.cause == DiskCause::half_copied &&
                                     past.is_certain);
    if (out.changes.empty() && past.cause != DiskCause::stale) {
        out.changes = past.changes;
    }
}

/// Naming the good claim in a VM that runs on the wrong one looks like any other change.
bool returns_to_good_claim(const DiskComparison& present, const DiskComparison& past) {
    return past.state == DiskState::wrong_start &&
           std::ranges::any_of(past.changes, [&present](const auto& each) {
               return !each.current.empty() &&
                      std::ranges::count(present.changes, each.current, &ClaimChange::next) > 0;
           });
}

}  // namespace
}  // namespace guarding

DiskComparison compare_disks(const guarding::Subject& vm) {
    auto used = vm.has_guest() ? vm.running_volumes() : vm.next_volumes();
    auto out = vm.has_guest() ? guarding::compare_with_guest(vm, used)
                              : guarding::compare_without_guest(vm);
    const auto past = guarding::compare_with_past(vm, used);
    if (out.state == DiskState::settled || guarding::returns_to_good_claim(out, past)) {
        out = past;
    }
    const auto move = guarding::open_move(vm.vm);
    out.has_record = move.has_value();
    out.has_vmi = vm.vmi != nullptr;
    out.has_migration = out.state != DiskState::settled && guarding::has_unfinished_migration(vm);
    out.needs_restart = vm.has_condition("RestartRequired");
    if (out.state == DiskState::staged) {
        out.cause = guarding::cause_of_staged(vm, out.changes);
    } else if (out.state == DiskState::copying && !out.changes.empty()) {
        out.cause = guarding::cause_of_copy(vm, out);
    } else if (out.state == DiskState::split) {
        out.cause = DiskCause::split;
    } else if (out.state == DiskState::needs_recovery) {
        guarding::explain_cut_off(vm, past, out);
    }
    if (move && *move && (*move)->phase == disk_move::Phase::undecided && !vm.has_guest()) {
        out.state = DiskState::needs_recovery;
        out.cause = DiskCause::cut_off;
        out.is_certain = false;
    }
    for (auto& change : out.changes) {
        if (out.state >= DiskState::needs_recovery && guarding::is_absent(vm, change.current)) {
            change.current.clear();
            out.is_certain = false;
        }
    }
    return out;
}

}  // namespace scout::cluster
