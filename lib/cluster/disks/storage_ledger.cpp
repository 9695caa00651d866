// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/storage_ledger.h"

#include <algorithm>

#include <fmt/format.h>

#include "cluster/disks/claim_quota.h"
#include "cluster/disks/storage_index.h"
#include "cluster/guard/by_name.h"
#include "cluster/scheduler/static_volumes.h"

namespace scout::cluster {
namespace disks {
namespace {

DiskIssue missing_volume(const StorageIndex& index, const PlannedDisk& disk,
                         const kube::Node& node) {
    DiskIssue out{
        .code = "no-volume",
        .text = fmt::format(
            "{} has no free {} {} volume of at least {} in the class \"{}\" for the disk {}",
            node.meta.name, disk.access_mode, disk.is_block ? "Block" : "Filesystem",
            size_text(disk.min_volume), disk.storage_class, disk.swap.volume),
        .way_out = "create such a PersistentVolume, or choose another class with --storage-class"};
    if (!disk.selector.empty()) {
        out.text += " that matches the selector of the claim " + disk.swap.old_claim;
        out.way_out =
            "give an empty PersistentVolume those labels, or choose another class with "
            "--storage-class";
    }
    for (const auto& [volume, claim] : index.of(disk.storage_class).awaited) {
        if (index.suits(*volume, disk) && volume_reaches(*volume, node)) {
            out.text += fmt::format(" (the pending claim {}/{} selects {})",
                                    claim->meta.space.view(), claim->meta.name, volume->meta.name);
            break;
        }
    }
    return out;
}

}  // namespace
}  // namespace disks

StorageLedger::StorageLedger(const Objects& objects)
    : index_(std::make_shared<disks::StorageIndex>(objects)) {
    for (const auto& claim : index_->scheduling().claims) {
        const auto* node = claim.claim.volume.empty()
                               ? guarding::named(objects.nodes, "", claim.selected_node.view())
                               : nullptr;
        if (node != nullptr) {
            Debits pending;
            DiskIssues ignored;
            reserve({.swap = {}, .storage_class = claim.storage_class, .request = claim.request},
                    *node, pending, ignored);
            debit(pending);
        }
    }
}

void StorageLedger::reserve(const PlannedDisk& disk, const kube::Node& node, Debits& more,
                            DiskIssues& out) const {
    const auto& storage = index_->of(disk.storage_class);
    if (!index_->is_listed("CSIStorageCapacity") || index_->scheduling().storage.is_first_format) {
        out.lack("the CSIStorageCapacities with their nodes");
        return;
    }
    if (storage.capacities.empty()) {
        out.note(
            "capacity-not-published",
            fmt::format("the class \"{}\" publishes no capacity, so its free space is not checked",
                        disk.storage_class));
        return;
    }
    std::int64_t largest = 0;
    for (const auto* each : index_->on(storage, node).capacities) {
        const auto earlier = debits_.bytes.find(each);
        const auto left = each->capacity.value_or(each->max_volume.value_or(0)) - more.bytes[each] -
                          (earlier == debits_.bytes.end() ? 0 : earlier->second);
        largest = std::max(largest, std::min(left, each->max_volume.value_or(left)));
        if (largest >= disk.request) {
            more.bytes[each] += disk.request;
            return;
        }
    }
    out.refuse("no-capacity",
               fmt::format("the disk {} needs {}, and the class \"{}\" has {} left on {}",
                           disk.swap.volume, disks::size_text(disk.request), disk.storage_class,
                           disks::size_text(largest), node.meta.name),
               "add storage there, or choose another class with --storage-class");
}

std::string StorageLedger::reuse(std::string_view ns, const PlannedDisk& disk,
                                 const kube::Node& node, Debits& more) const {
    const auto& all = index_->scheduling();
    for (const auto& name : disk.reusable) {
        const auto* claim = guarding::named(all.claims, ns, name);
        const auto* volume =
            claim == nullptr ? nullptr : guarding::named(all.volumes, "", claim->claim.volume);
        if (volume != nullptr && volume_reaches(*volume, node) &&
            volume->capacity >= disk.min_volume && matches(disk.selector, volume->volume.labels) &&
            !debits_.volumes.contains(volume)) {
            more.volumes.insert(volume);
            return name;
        }
    }
    return {};
}

ClaimBinding StorageLedger::bind(const PlannedDisk& disk, const kube::Node& node, Debits& more,
                                 DiskIssues& out) const {
    const auto& storage = index_->of(disk.storage_class);
    const auto& here = index_->on(storage, node);
    for (const auto* volume : here.free) {
        const bool grows = disk.is_block && volume->capacity > disk.request;
        if (grows && here.is_served && storage.object->waits_for_consumer &&
            disk.selector.empty()) {
            break;  // A provisioned volume has the exact size.
        }
        if (index_->suits(*volume, disk) && !debits_.volumes.contains(volume) &&
            more.volumes.insert(volume).second) {
            if (grows) {
                out.note("disk-grows",
                         fmt::format("the disk {} grows to {}, the size of the volume {}",
                                     disk.swap.volume, disks::size_text(volume->capacity),
                                     volume->meta.name));
            }
            return {.volume = volume->meta.name};
        }
    }
    if (here.is_served && disk.selector.empty()) {
        reserve(disk, node, more, out);
        return {.selected_node = storage.object->waits_for_consumer ? node.meta.name : ""};
    }
    if (!storage.is_static && disk.selector.empty()) {
        out.refuse("class-topology",
                   fmt::format("the class \"{}\" provides no volumes on {}", disk.storage_class,
                               node.meta.name),
                   "choose another class with --storage-class");
    } else if (!storage.shows_free_volumes || !index_->is_listed("StorageClass")) {
        out.lack("the StorageClasses, or the PersistentVolumes with their phases");
    } else {
        out.add(disks::missing_volume(*index_, disk, node));
    }
    return {};
}

DiskFit StorageLedger::fit(const DiskPlan& plan, std::string_view node, Debits& more) const {
    DiskFit out;
    out.node = node;
    const auto* object = guarding::named(index_->objects().nodes, "", node);
    if (object == nullptr) {
        out.lack(fmt::format("the node {}", node));
        return out;
    }
    for (auto disk : plan.disks) {
        const auto key = migration::scheduling::claim_key(plan.ns, disk.swap.old_claim);
        if (const auto grown = debits_.grown.find(key); grown != debits_.grown.end()) {
            disk.request = disk.min_volume = grown->second;
        }
        const auto claim = reuse(plan.ns, disk, *object, more);
        out.bindings.push_back(claim.empty() ? bind(disk, *object, more, out)
                                             : ClaimBinding{.reused_claim = claim});
        const auto* volume =
            guarding::named(index_->scheduling().volumes, "", out.bindings.back().volume);
        if (disk.is_block && volume != nullptr && volume->capacity > disk.request) {
            more.grown[key] = volume->capacity;
        }
    }
    static const migration::scheduling::Resources none;
    const auto earlier = quota_use_.find(plan.ns);
    disks::check_claim_quota(index_->scheduling(), plan, out.bindings,
                             earlier == quota_use_.end() ? none : earlier->second, out);
    return out;
}

DiskFit StorageLedger::check(const DiskPlan& plan, std::string_view node) const {
    Debits more;
    return fit(plan, node, more);
}

DiskFit StorageLedger::take(const DiskPlan& plan, std::string_view node) {
    Debits more;
    auto out = fit(plan, node, more);
    if (out.verdict() != migration::Verdict::cannot) {
        debit(more);
        disks::add_quota_use(plan, out.bindings, quota_use_[plan.ns]);
    }
    return out;
}

void StorageLedger::debit(const Debits& more) {
    debits_.volumes.insert(more.volumes.begin(), more.volumes.end());
    for (const auto& [capacity, bytes] : more.bytes) {
        debits_.bytes[capacity] += bytes;
    }
    for (const auto& [claim, bytes] : more.grown) {
        debits_.grown[claim] = bytes;
    }
}

}  // namespace scout::cluster
