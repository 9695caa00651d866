// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/disks/disk_plan.h"
#include "cluster/disks/storage_ledger.h"
#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"

namespace scout::cluster {

/// Whether a claim that is not ReadWriteMany keeps the VMI from migrating.
[[nodiscard]] inline bool has_disks_to_move(const kube::Vmi& vmi) {
    return !vmi.traits.unshared_claims.empty();
}

/// Decides from the objects alone whether the disks of running VMs can move, and where. The objects
/// should have `disk_parts`. It refers to its arguments. One thread.
class DiskPlanner {
public:
    explicit DiskPlanner(const Objects& objects, const migration::CpuMap* map = nullptr);
    explicit DiskPlanner(const Objects&& objects, const migration::CpuMap* map = nullptr) = delete;

    /// Checks all that holds for every node. `vm` is NAMESPACE/NAME. Without a class each disk
    /// stays in its own. A VM whose claims are all shared is refused with `no-local-disks`.
    [[nodiscard]] DiskPlan plan(std::string_view vm, std::string_view storage_class = {}) const;

    /// Every other node, by the ledger and the placement rules. Those that can come first, then the
    /// unknown ones, then those that only the placement rules refuse.
    [[nodiscard]] std::vector<DiskFit> targets(const DiskPlan& plan) const;
    /// A target with the best verdict. Without another node it is a refusal with an empty `node`.
    [[nodiscard]] DiskFit best_target(const DiskPlan& plan) const;

    /// No plan is debited in it.
    [[nodiscard]] const StorageLedger& ledger() const;

private:
    struct State;
    std::shared_ptr<State> state_;
};

/// The disks of an open move, with manifests from a new plan, because any editor of the VM can
/// write the record. A claim that exists, no longer fits the target or would get another class has
/// none.
[[nodiscard]] std::vector<disk_move::Disk> replan_disks(const Objects& objects, std::string_view vm,
                                                        const disk_move::Record& record,
                                                        std::string_view storage_class);

/// A copy of the objects in which KubeVirt has accepted these plans, for the placement rules and
/// forecasts: the disks no longer block their VMIs, are among their `copied_disks`, and tie them to
/// no node. With a ledger they tie them to the nodes on which it does not refuse them.
[[nodiscard]] Objects assume_disks_move(const Objects& objects, std::span<const DiskPlan> plans,
                                        const StorageLedger* ledger = nullptr);

}  // namespace scout::cluster
