// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/new_claim.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/digest.h"
#include "cluster/guard/by_name.h"

namespace scout::cluster::disks {
namespace {

constexpr std::int64_t mebibyte = 1 << 20;
constexpr const char* shared_mode = "ReadWriteMany";
constexpr const char* other_class = "choose another class with --storage-class";

/// The suffix replaces that of an earlier move. The name also fits into a label's value.
std::string successor_name(const SchedulingObjects& objects, const kube::ObjectMeta& old) {
    constexpr std::string_view mark = "-mv-";
    constexpr std::size_t digits = 6;
    constexpr std::size_t max_stem = 63 - mark.size() - digits;
    std::string_view stem = old.name;
    if (const auto at = stem.rfind(mark);
        at != std::string_view::npos && stem.size() == at + mark.size() + digits &&
        stem.find_first_not_of("0123456789abcdef", at + mark.size()) == std::string_view::npos) {
        stem = stem.substr(0, at);
    }
    stem = stem.substr(0, stem.find_last_not_of(".-", max_stem - 1) + 1);
    for (auto hash = sha256_hex(old.name + old.uid);; hash = sha256_hex(hash)) {
        auto name = fmt::format("{}{}{}", stem, mark, hash.substr(0, digits));
        if (guarding::named(objects.claims, old.space.view(), name) == nullptr) {
            return name;
        }
    }
}

/// Without our own, and those by which CDI or kubectl would resize or delete the claim.
SharedMap inherited_labels(const SharedMap& labels) {
    std::vector<SharedMap::Entry> kept;
    std::ranges::copy_if(labels, std::back_inserter(kept), [](const SharedMap::Entry& each) {
        const auto key = each.first.view();
        return !key.starts_with(kube::our_annotations) && !key.starts_with("cdi.kubevirt.io/") &&
               key != "applyset.kubernetes.io/part-of";
    });
    return SharedMap{std::move(kept)};
}

std::int64_t whole_mebibytes(std::int64_t bytes) {
    return (bytes + mebibyte - 1) / mebibyte * mebibyte;
}

/// Whether a volume is a folder of a larger file system, which takes none of its size.
bool is_folder(const ClassInfo& storage, const PlannedDisk& disk) {
    constexpr auto provisioners =
        std::to_array<std::string_view>({"local-path", "hostpath", "nfs-subdir", "nfs.csi.k8s.io"});
    if (storage.is_static) {
        return disk.access_mode == shared_mode;
    }
    return std::ranges::any_of(provisioners, [&storage](std::string_view word) {
        return storage.object->provisioner.find(word) != std::string::npos;
    });
}

/// A Block disk fills its volume. KubeVirt's pkg/host-disk creates disk.img with the lesser of the
/// request and the capacity, in whole MiB, and shrinks it by up to 10 % to the free space. An equal
/// claim of the same class gives an equal image, so only another file system needs that margin.
void set_sizes(const StorageIndex& index, const VolumeClaim& old, PlannedDisk& disk) {
    const auto& storage = index.of(disk.storage_class);
    const bool is_alike = disk.storage_class == old.storage_class && disk.is_block == old.is_block;
    disk.bytes = old.is_block ? old.capacity : std::min(old.request, old.capacity);
    disk.request = std::max(
        old.request, old.is_block && !disk.is_block ? whole_mebibytes(disk.bytes) : disk.bytes);
    auto needed = disk.request;
    if (!disk.is_block && !is_folder(storage, disk)) {
        const auto padded = whole_mebibytes(disk.bytes + (disk.bytes + 8) / 9);
        needed = std::max(needed, is_alike ? std::min(padded, old.capacity) : padded);
    }
    if (!storage.is_static && !is_alike) {
        disk.request = needed;
    }
    for (const auto& limits :
         guarding::in_namespace(index.scheduling().storage.limits, old.meta.space.view())) {
        disk.request = std::max(disk.request, limits.min);
    }
    disk.min_volume = std::max(needed, disk.request);
}

bool is_offered(const StorageIndex& index, const PlannedDisk& disk) {
    const auto& storage = index.of(disk.storage_class);
    const auto allows = [&disk](const ClaimProperties& each) {
        return each.allows(disk.access_mode, disk.is_block);
    };
    return std::ranges::any_of(storage.supported, allows) ||
           (storage.is_static &&
            std::ranges::any_of(storage.free, [&disk, &index](const auto* volume) {
                return index.suits(*volume, disk);
            }));
}

/// Whether any volume of the class has the disk's modes, even one that is taken or too small.
bool is_usual(const StorageIndex& index, const PlannedDisk& disk) {
    return std::ranges::any_of(index.scheduling().volumes, [&disk, &index](const auto& volume) {
        return volume.storage_class.view() == disk.storage_class && index.has_modes(volume, disk);
    });
}

/// Prefers ReadWriteMany, and then the present volume mode. False if nothing shows what the class
/// offers.
bool choose_modes(const StorageIndex& index, const VolumeClaim& old,
                  bool (*accepts)(const StorageIndex&, const PlannedDisk&), PlannedDisk& disk) {
    auto choice = disk;
    for (const auto* access : {shared_mode, disk.access_mode.c_str(), "ReadWriteOnce"}) {
        for (const bool is_block : {old.is_block, !old.is_block}) {
            choice.access_mode = access;
            choice.is_block = is_block;
            set_sizes(index, old, choice);
            if (accepts(index, choice)) {
                disk = choice;
                return true;
            }
        }
    }
    return false;
}

void adapt_to_class(const StorageIndex& index, const VolumeClaim& old, PlannedDisk& disk,
                    DiskIssues& out) {
    const bool is_static = index.of(disk.storage_class).is_static;
    if (!choose_modes(index, old, &is_offered, disk)) {
        if (is_static) {
            // No volume fits. These modes tell the user which one to create.
            choose_modes(index, old, &is_usual, disk);
            return;
        }
        out.note("modes-assumed",
                 fmt::format("no StorageProfile or bound claim shows the modes of the class "
                             "\"{}\", so the present ones are kept",
                             disk.storage_class));
    }
    if (disk.access_mode != shared_mode && !is_static && !index.is_listed("StorageProfile")) {
        out.lack("the list of StorageProfiles");
    } else if (disk.access_mode != shared_mode) {
        out.note(
            "stays-local",
            fmt::format(
                "the copy of {} is not ReadWriteMany, so the next migration must move it again",
                old.meta.name));
    }
}

void check_class(const StorageIndex& index, const PlannedDisk& disk, DiskIssues& out) {
    const auto& name = disk.storage_class;
    const auto& storage = index.of(name);
    if (storage.object == nullptr && !storage.has_volumes && index.is_listed("StorageClass") &&
        index.is_listed("PersistentVolume")) {
        out.refuse("no-class", fmt::format("the storage class \"{}\" does not exist", name),
                   other_class);
    } else if (storage.binds_blindly) {
        out.refuse(
            "immediate-binding",
            fmt::format(
                "the class \"{}\" binds at once, so a new volume may lie where the VM cannot go",
                name),
            "name a class with volumeBindingMode WaitForFirstConsumer in --storage-class");
    } else if (!storage.is_static && !storage.object->waits_for_consumer && !storage.has_volumes &&
               storage.capacities.empty() && disk.access_mode != shared_mode) {
        out.add({.verdict = migration::Verdict::unknown,
                 .code = "immediate-binding",
                 .text = fmt::format("the class \"{}\" binds at once, and has no volume that shows "
                                     "which nodes it reaches",
                                     name),
                 .way_out = "create one claim in that class first"});
    }
}

void check_size(const StorageIndex& index, const VolumeClaim& old, const PlannedDisk& disk,
                DiskIssues& out) {
    for (const auto& limits :
         guarding::in_namespace(index.scheduling().storage.limits, old.meta.space.view())) {
        if (const auto max = limits.max.value_or(disk.request); disk.request > max) {
            out.refuse("limit-range",
                       fmt::format("the copy of {} needs {}, and the LimitRange {} allows {}",
                                   old.meta.name, size_text(disk.request), limits.meta.name,
                                   size_text(max)),
                       "raise its maximum for claims");
        }
    }
    if (disk.request > whole_mebibytes(disk.bytes)) {
        out.note(
            "disk-grows",
            fmt::format(
                "the copy of {} requests {} for a disk of {}, so the guest may see a larger disk",
                old.meta.name, size_text(disk.request), size_text(disk.bytes)));
    }
}

}  // namespace

PlannedDisk plan_claim(const StorageIndex& index, const VolumeClaim& old,
                       std::string_view storage_class, DiskIssues& out) {
    PlannedDisk disk{
        .swap = {.volume = {},
                 .old_claim = old.meta.name,
                 .new_claim = successor_name(index.scheduling(), old.meta)},
        .storage_class = storage_class.empty() ? old.storage_class : std::string{storage_class},
        .access_mode = old.claim.one_pod ? "ReadWriteOncePod" : "ReadWriteOnce",
        .is_block = old.is_block,
        .labels = inherited_labels(old.labels)};
    set_sizes(index, old, disk);
    // A volume that the selector excludes may hold the data of another VM.
    if (const auto& selector = old.selector; selector && !selector->empty()) {
        if (disk.storage_class == old.storage_class) {
            disk.selector = *selector;
        } else {
            out.note("selector-dropped",
                     fmt::format("the selector of the claim {} does not apply in the class \"{}\"",
                                 old.meta.name, disk.storage_class));
        }
    }
    if (!storage_class.empty()) {
        adapt_to_class(index, old, disk, out);
    }
    check_class(index, disk, out);
    check_size(index, old, disk, out);
    return disk;
}

}  // namespace scout::cluster::disks
