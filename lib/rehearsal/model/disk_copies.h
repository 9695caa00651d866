// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/disks/disk_plan.h"
#include "cluster/disks/storage_ledger.h"
#include "rehearsal/model/workload.h"

namespace scout::rehearsal {

/// The disks that a simulation has copied, and the storage that is left. A copy is a snapshot.
class DiskCopies {
public:
    /// `start` is null unless disks move. Refers to it.
    explicit DiskCopies(const cluster::StorageLedger* start);

    /// What the VM's next migration copies. None if it copies no claim.
    [[nodiscard]] std::optional<std::int64_t> bytes(const Workload& vm) const;
    /// Why the VM's disks cannot follow it to the node, or why that is unknown.
    [[nodiscard]] std::optional<cluster::DiskIssue> objection(const Workload& vm,
                                                              std::string_view node) const;
    /// Accounts for the VM's migration to the node. Returns bytes() of before.
    std::optional<std::int64_t> copy(const Workload& vm, std::string_view node);

private:
    const cluster::StorageLedger* start_;
    std::optional<cluster::StorageLedger> ledger_;
    std::set<const Workload*> copied_;
};

/// Lifts the obstacle of the VM's disks if the plan allows their move, or else adds its reason.
void apply_disk_plan(const cluster::DiskPlan& plan, Workload& vm);

/// With its way out.
[[nodiscard]] std::string issue_text(const cluster::DiskIssue& issue);

}  // namespace scout::rehearsal
