// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "cluster/disks/disk_plan.h"
#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster {

namespace disks {
class StorageIndex;
}  // namespace disks

/// The storage and the quota that are left for new claims. It begins with the unbound claims that
/// name a volume or a node debited. A copy is a snapshot. Refers to the objects. One thread.
class StorageLedger {
public:
    explicit StorageLedger(const Objects& objects);
    explicit StorageLedger(const Objects&& objects) = delete;

    /// Checks capacity and quota, on the VM's present node too.
    [[nodiscard]] DiskFit check(const DiskPlan& plan, std::string_view node) const;
    /// Also debits the new claims, unless the verdict is `cannot`. Old claims keep their space.
    DiskFit take(const DiskPlan& plan, std::string_view node);

    [[nodiscard]] const disks::StorageIndex& index() const { return *index_; }

private:
    struct Debits {
        std::set<const PersistentVolume*> volumes;
        std::map<const StorageCapacity*, std::int64_t> bytes;
        /// The sizes of Block disks that a copy has enlarged, by NAMESPACE/CLAIM of the old claim.
        std::map<std::string, std::int64_t> grown;
    };

    DiskFit fit(const DiskPlan& plan, std::string_view node, Debits& more) const;
    /// Empty if none of the disk's reusable claims reaches the node.
    std::string reuse(std::string_view ns, const PlannedDisk& disk, const kube::Node& node,
                      Debits& more) const;
    ClaimBinding bind(const PlannedDisk& disk, const kube::Node& node, Debits& more,
                      DiskIssues& out) const;
    void reserve(const PlannedDisk& disk, const kube::Node& node, Debits& more,
                 DiskIssues& out) const;
    void debit(const Debits& more);

    std::shared_ptr<const disks::StorageIndex> index_;
    Debits debits_;
    std::map<std::string, migration::scheduling::Resources> quota_use_;  ///< by namespace
};

}  // namespace scout::cluster
