// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cctype>
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/disk_text.h"
#include "cluster/guard/step.h"
#include "migration/core/feature_set.h"

namespace scout::cluster::guarding {
namespace {

/// The claims of the guest and of its next start, and whether the guest uses each now.
std::map<std::string, bool> claims_of(const Subject& vm) {
    std::map<std::string, bool> out;
    for (const auto& volume : vm.next_volumes()) {
        out[volume.claim] = false;
    }
    for (const auto& volume : vm.running_volumes()) {
        out[volume.claim] = true;
    }
    if (vm.pod != nullptr && vm.has_guest()) {
        for (const auto& claim : vm.pod->pod.claims) {
            out[claim] = true;
        }
    }
    out.erase("");
    return out;
}

/// Completes "The claim NAME"; empty if the claim outlasts the guest.
std::string_view why_claim_ends(const Step& step, const std::string& name) {
    const auto& objects = *step.objects().guard;
    if (const auto* claim = named(objects.claims, step.vm.ns, name)) {
        if (claim->is_deleting || claim->owner_name == step.vm.name) {
            return claim->is_deleting ? "is being deleted" : "is owned by the VMI";
        }
    }
    const auto* source = named(objects.data_volumes, step.vm.ns, name);
    if (source != nullptr && (source->is_deleting || source->owner_name == step.vm.name)) {
        return source->is_deleting ? "belongs to a DataVolume that is being deleted"
                                   : "belongs to a DataVolume that the VMI owns";
    }
    return {};
}

bool is_created_at_start(const Subject& vm, std::string_view claim) {
    return std::ranges::any_of(
        pointer::items(vm.next, "/spec/dataVolumeTemplates"),
        [claim](const auto& each) { return pointer::text(each, "/metadata/name") == claim; });
}

std::string way_out_of(const DiskComparison& disks) {
    auto text = way_back(disks) + ".";
    if (!disks.has_record &&
        (disks.cause == DiskCause::running || disks.cause == DiskCause::waiting)) {
        return "Let the copy finish, or " + text;
    }
    text.front() = static_cast<char>(std::toupper(text.front()));
    return text;
}

/// Completes "the copy". Without a record of its direction, it names all claims that may take part.
std::string copied_claims(const Subject& vm, const DiskComparison& disks) {
    if (!disks.changes.empty()) {
        return fmt::format("from {} to {}", current_claims(disks), next_claims(disks));
    }
    auto names = vm.target_pod == nullptr ? std::vector<std::string>{} : vm.target_pod->pod.claims;
    for (const auto& each : claims_of(vm)) {
        names.push_back(each.first);
    }
    return fmt::format("of the VM's disks ({})",
                       migration::join(migration::make_feature_set(names)));
}

}  // namespace

void claim_deleted(Step& step) {
    const auto& storage = *step.objects().scheduling;
    for (const auto& [name, is_used] : claims_of(step.vm)) {
        const auto* claim = named(storage.claims, step.vm.ns, name);
        const auto* volume =
            claim == nullptr ? nullptr : named(storage.volumes, "", claim->claim.volume);
        const auto refuse = [&step, &claim_name = name](std::string_view why,
                                                        std::string_view result,
                                                        const char* way_out) {
            step.add(Cost::refused, fmt::format("The claim {} {}, so {}.", claim_name, why, result),
                     way_out, step.ref("pvc", claim_name));
        };
        constexpr auto copy = "Copy the data first, while the VM runs.";
        const auto why = why_claim_ends(step, name);
        if (why.empty()) {
            // CSI's attacher refuses such a volume.
            if (volume != nullptr && volume->is_deleting && !volume->volume.driver.empty()) {
                refuse("has a volume that is being deleted", "it may not attach again", copy);
            }
        } else if (!is_used) {
            refuse(why, "the VM would not start with it", "Name another claim in the VM.");
        } else if (volume != nullptr && volume->is_retained) {
            refuse(
                why, "the VM would not start with it again",
                "Its volume is retained. Prepare a new claim for that volume, or copy the data.");
        } else {
            refuse(why, "a stop destroys its data", copy);
        }
    }
}

void claim_missing(Step& step) {
    const auto& vm = step.vm;
    const auto& claims = step.objects().scheduling->claims;
    for (const auto& [name, is_used] : claims_of(vm)) {
        const auto* claim = named(claims, vm.ns, name);
        if (claim != nullptr && claim->claim.lost) {
            step.add(
                Cost::refused,
                fmt::format("The claim {} has lost its volume, so the VM would not start.", name),
                "Restore the volume, or copy the data while the VM runs.", step.ref("pvc", name));
        }
        if (claim != nullptr || (!is_used && is_created_at_start(vm, name))) {
            continue;
        }
        if (step.objects().guard->all_claims ||
            (!is_used && !in_namespace(claims, vm.ns).empty())) {
            step.add(Cost::refused,
                     fmt::format("The claim {} does not exist, so the VM would not start.", name),
                     "Create the claim, or correct the VM's volumes.", step.ref("pvc", name));
        } else {
            step.add(Cost::unknown, fmt::format("The input lacks the claim {}.", name), {},
                     step.ref("pvc", name));
        }
    }
}

void disk_change(Step& step) {
    const auto disks = compare_disks(step.vm);
    // The way back from a wrong start begins with a stop that lasts.
    const bool halts = disks.state == DiskState::wrong_start && step.has(does::patch_vm);
    if (disks.state == DiskState::settled || halts ||
        (disks.state == DiskState::split && disks.changes.empty())) {
        return;
    }
    const auto good = disks.changes.empty() ? "" : disks.changes.front().current;
    step.add(Cost::refused,
             disks.state == DiskState::copying
                 ? fmt::format("The copy {} has not finished. After a stop, the VM would not "
                               "start, or would boot the incomplete copy.",
                               copied_claims(step.vm, disks))
                 : disk_text(disks),
             way_out_of(disks), good.empty() ? "" : step.ref("pvc", good));
}

void temporary_disk(Step& step) {
    for (const auto& volume : step.vm.running_volumes()) {
        const auto& kind = volume.kind;
        if (!volume.is_read_only &&
            (kind == "containerDisk" || kind == "emptyDisk" || kind == "ephemeral")) {
            step.add(Cost::loses_state,
                     fmt::format("What the guest wrote to the {} volume {} is lost.", kind,
                                 volume.name));
        }
    }
}

void disk_dropped(Step& step) {
    const auto next = step.vm.next_volumes();
    for (const auto& volume : step.vm.running_volumes()) {
        if (step.vm.has_template() && volume.is_written_claim() && !has_claim(next, volume.claim) &&
            std::ranges::count(next, volume.name, &GuestVolume::name) == 0) {
            step.add(
                Cost::loses_state,
                fmt::format(
                    "The VM starts without the {}volume {} (claim {}), which only its VMI lists.",
                    volume.is_hotplugged ? "hotplugged " : "", volume.name, volume.claim),
                "Add it to the VM to keep it.", step.ref("pvc", volume.claim));
        }
    }
}

void copies_disk(Step& step) {
    const auto disks = compare_disks(step.vm);
    if (disks.state == DiskState::copying) {
        const auto strategy = step.vm.run_strategy();
        step.add(
            Cost::none,
            fmt::format("The migration also makes the copy {}.", copied_claims(step.vm, disks)),
            strategy == "Always" || strategy == "RerunOnFailure"
                ? "Set the run strategy Manual for that time, or a crash boots the incomplete copy."
                : "");
    } else if (disks.state == DiskState::split) {
        step.add(Cost::refused,
                 "The VMI does not name the claim that the guest writes to, so the target would "
                 "get a stale disk.",
                 way_out_of(disks));
    }
}

void patch_during_copy(Step& step) {
    const auto before = compare_disks(step.lookups->subject(step.vm.ns + "/" + step.vm.name));
    if (before.state != DiskState::copying && before.state != DiskState::needs_recovery) {
        return;
    }
    const auto* strategy = step.edits.find("updateVolumesStrategy");
    const bool changes_template = std::ranges::any_of(step.edits.list, [&before](const Edit& edit) {
        return is_within(edit.path, "/spec/template/spec/volumes")
                   ? before.has_migration || before.needs_restart
                   : is_within(edit.path, "/spec/template");
    });
    if ((strategy != nullptr && strategy->value != "Migration") ||
        (before.state == DiskState::copying && changes_template)) {
        step.add(
            Cost::refused,
            fmt::format("This change can leave the VM on the wrong disk, because the copy {} has "
                        "not finished.",
                        copied_claims(step.vm, before)),
            way_out_of(before));
    }
}

void overwrites_disk(Step& step) {
    const auto unpatched = step.lookups->subject(step.vm.ns + "/" + step.vm.name);
    const auto before = compare_disks(unpatched);
    const bool names_good_claim =
        std::ranges::any_of(before.changes, [&step, &unpatched](const auto& each) {
            return has_claim(step.vm.next_volumes(), each.current) &&
                   !has_claim(unpatched.next_volumes(), each.current);
        });
    // Older dumps lack the strategy, so its absence proves nothing.
    if ((before.state == DiskState::split || before.state == DiskState::wrong_start) &&
        before.has_vmi && names_good_claim &&
        pointer::text(step.vm.next, "/spec/updateVolumesStrategy") != "Replacement") {
        step.add(
            Cost::refused,
            fmt::format("KubeVirt may begin a volume migration onto {}, which has the good data.",
                        current_claims(before)),
            way_out_of(before));
    }
}

}  // namespace scout::cluster::guarding
