// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "cluster/guard/disk_state.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/vmi.h"
#include "migration/cpu/cpu_map.h"
#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

namespace scout::cluster {

struct ClusterReach;

namespace guarding {
class Lookups;
}  // namespace guarding

inline constexpr std::string_view disruption_budget_rule = "disruption-budget";
inline constexpr std::string_view guest_cluster_node_rule = "guest-cluster-node";

/// Says what a remedy costs. docs/reference/costs.md lists the rules. It refers to its arguments,
/// and builds its indexes on first use. One thread.
class Guard {
public:
    /// The objects should have `guard_parts`. What they lack makes a cost unknown.
    explicit Guard(const Objects& objects, const migration::CpuMap* map = nullptr);
    explicit Guard(const Objects&& objects, const migration::CpuMap* map = nullptr) = delete;

    /// Each action is reviewed as if the earlier patches were applied. The VMs of several Stop
    /// actions are down together. Risks are ordered by action, and then by falling cost.
    [[nodiscard]] migration::remedy::Review review(const migration::remedy::Remedy& remedy) const;

    /// Saves the search for targets that reach_of_all() has found with the same objects and map. It
    /// changes no review.
    void reuse(const ClusterReach& reach) const;

    /// `vm` is NAMESPACE/NAME.
    [[nodiscard]] DiskComparison disks_of(std::string_view vm) const;
    /// Empty if it is not known.
    [[nodiscard]] std::string run_strategy_of(std::string_view vm) const;

private:
    std::shared_ptr<guarding::Lookups> lookups_;
};

/// Whether Cluster API's provider for KubeVirt answers the VMI's eviction. It drains the guest
/// cluster's node for up to 10 minutes, and then deletes the VMI.
[[nodiscard]] inline bool is_guest_cluster_node(const kube::Vmi& vmi) {
    return vmi.eviction_strategy == "External" &&
           vmi.labels.contains("capk.cluster.x-k8s.io/kubevirt-machine-name");
}

}  // namespace scout::cluster
