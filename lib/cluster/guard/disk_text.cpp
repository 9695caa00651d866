// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/disk_text.h"

#include <array>
#include <cstddef>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/disk_move_record.h"
#include "migration/core/feature_set.h"

namespace scout::cluster {
namespace {

struct DiskWords {
    std::string_view name;
    std::string_view summary;
    std::string_view text;  ///< takes the current claims, the next claims and a verb
};

/// In the order of DiskCause.
constexpr auto disk_words = std::to_array<DiskWords>({
    {.name = "", .summary = "", .text = ""},
    {.name = "disk-unverified",
     .summary = "a disk copy that is not known to have finished",
     .text = "The VM was changed from {0} to {1}, and nothing shows that the copy finished before "
             "its VMI ended."},
    {.name = "disk-change",
     .summary = "a claim that may lack the guest's data",
     .text = "The VM would start from {1}, which may be blank or stale."},
    {.name = "disk-rejected",
     .summary = "a disk move that KubeVirt has not accepted",
     .text = "KubeVirt has not accepted the move to {1}, so a restart would boot a blank disk."},
    {.name = "disk-claim-missing",
     .summary = "a disk move to a claim that does not exist",
     .text = "The move to {1} cannot begin, because a new claim does not exist."},
    {.name = "disk-reverted",
     .summary = "a disk move that was taken back too late",
     .text = "The VM names its old claims again, but that did not stop the copy. A restart would "
             "lose what the guest writes to the new ones."},
    {.name = "disk-copying",
     .summary = "a disk that is being copied",
     .text = "A migration copies the disk to {1}. If the guest ends before that finishes and the "
             "run strategy is not Manual, KubeVirt may boot the incomplete copy."},
    {.name = "disk-copy-waits",
     .summary = "a disk move that waits for a migration",
     .text = "The move to {1} waits for a migration. If the guest ends before that and the run "
             "strategy is not Manual, KubeVirt may boot a blank or incomplete disk."},
    {.name = "disk-too-small",
     .summary = "a new claim that is too small",
     .text = "Every migration fails, because the disk does not fit on {1}, which the VM names."},
    {.name = "disk-own-node",
     .summary = "a new volume on the VM's own node",
     .text = "The only matching volume for {1} is on the VM's own node, and a migration must leave "
             "that node."},
    {.name = "disk-split",
     .summary = "a VMI that names a stale claim",
     .text = "The launcher pod mounts other claims than the VMI names. A migration or a start with "
             "{1} would lose the guest's latest writes."},
    {.name = "disk-copy-cut-off",
     .summary = "a disk copy that was cut off",
     .text = "The guest ended during the copy to {1}."},
    {.name = "disk-half-copied",
     .summary = "a start from a half-copied disk",
     .text = "The VM {2} {1}, although the copy did not finish."},
    {.name = "disk-not-copied",
     .summary = "a start from a disk that was never copied",
     .text = "The VM {2} {1}, although no migration copied its disk there."},
    {.name = "disk-stale",
     .summary = "a start from a stale disk",
     .text = "The VM {2} {1}, although its guest had moved on to another claim."},
});
static_assert(disk_words.size() == static_cast<std::size_t>(DiskCause::stale) + 1);

/// `otherwise` stands for claims that are not known.
std::string changed_claims(const DiskComparison& disks, std::string ClaimChange::* which,
                           const char* otherwise) {
    std::vector<std::string> all;
    for (const auto& change : disks.changes) {
        if (!(change.*which).empty()) {
            all.push_back(change.*which);
        }
    }
    const auto names = migration::make_feature_set(all);
    return names.empty() ? otherwise
                         : fmt::format("the claim{} {}", names.size() == 1 ? "" : "s",
                                       migration::join(names));
}

std::string way_back_from_copy(const DiskComparison& disks) {
    if (disks.cause == DiskCause::reverted) {
        return disks.has_migration
                   ? "keep the guest running, let the migration end or cancel it, and check again"
                   : "keep the guest running, undo the edit that raised RestartRequired, and check "
                     "again";
    }
    // KubeVirt would ignore the old claims under RestartRequired, and finish the move.
    return fmt::format(
        "{}{}name {} in the VM again while no migration exists",
        disks.needs_restart ? "undo the edit that raised RestartRequired, and then " : "",
        disks.has_migration ? "cancel the migration, see that the VM has stayed on its node, and "
                            : "",
        current_claims(disks));
}

/// Events name only one of a VM's claims.
const char* other_disks_hint(const DiskComparison& disks) {
    return disks.is_certain ? "" : ". Do the same for any other disk of that move";
}

std::string way_back_from_start(const DiskComparison& disks) {
    auto text = fmt::format("{}{}name {} in the VM, and keep both claims",
                            disks.is_certain ? "" : "verify the guest's data. If it is wrong, ",
                            disks.has_vmi ? "stop the VM, wait until its VMI is gone, " : "",
                            current_claims(disks));
    text += other_disks_hint(disks);
    if (disks.has_vmi) {
        text +=
            ". Change no claim while the VM runs, because KubeVirt would copy the wrong disk over "
            "the good one";
    }
    if (disks.is_labelled) {
        text += fmt::format(". If the data is right, remove the label {} from {}",
                            disk_move::role_label, next_claims(disks));
    }
    return text;
}

}  // namespace

std::string_view to_string(DiskCause cause) {
    return disk_words.at(static_cast<std::size_t>(cause)).name;
}

std::string_view summary_of(DiskCause cause) {
    return disk_words.at(static_cast<std::size_t>(cause)).summary;
}

std::string current_claims(const DiskComparison& disks) {
    return changed_claims(
        disks, &ClaimChange::current,
        disks.cause == DiskCause::stale ? "the claim that it had moved to" : "the old claim");
}

std::string next_claims(const DiskComparison& disks) {
    return changed_claims(disks, &ClaimChange::next, "another volume");
}

std::string disk_text(const DiskComparison& disks) {
    const auto current = current_claims(disks);
    auto text = fmt::format(fmt::runtime(disk_words.at(static_cast<std::size_t>(disks.cause)).text),
                            current, next_claims(disks),
                            disks.has_vmi ? "has started from" : "would start from");
    if (disks.cause == DiskCause::none || disks.cause == DiskCause::unverified) {
        return text;
    }
    if (disks.changes.empty() && disks.is_certain) {
        return text + " The good data is on the claims of the running launcher pod.";
    }
    if (disks.changes.empty() || disks.changes.front().current.empty()) {
        return text + " It is not certain which claim has the good data.";
    }
    return text +
           (disks.is_certain
                ? fmt::format(" The good data is on {}.", current)
                : fmt::format(" The good data may be on {}, but that is not certain.", current));
}

std::string way_back(const DiskComparison& disks) {
    const auto current = current_claims(disks);
    if (disks.state == DiskState::wrong_start) {
        return way_back_from_start(disks);
    }
    if (disks.has_record) {
        return "let 'scoutctl migrate --move-disks' end the move, or go back with --cancel";
    }
    if (disks.state == DiskState::copying) {
        return way_back_from_copy(disks);
    }
    if (disks.state == DiskState::split) {
        return disks.changes.empty()
                   ? "restart the VM before it migrates, because it names the good claims now"
                   : fmt::format(
                         "in one update, name {} in the VM and set updateVolumesStrategy to "
                         "Replacement; then check again",
                         current);
    }
    if (disks.state == DiskState::needs_recovery) {
        return fmt::format(
            "{}{}name {} in the VM again{}. Keep updateVolumesStrategy, because without it "
            "KubeVirt boots the incomplete copy",
            disks.has_vmi ? "stop the VM and wait until its VMI is gone. Then " : "",
            disks.is_certain ? ""
                             : "compare the old and the new claims. If the copy is incomplete, ",
            current, other_disks_hint(disks));
    }
    return fmt::format("name {} in the VM again", current);
}

}  // namespace scout::cluster
