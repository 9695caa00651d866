// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/budget_advice.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster {

BudgetAdvice budget_advice(const DisruptionBudget& budget) {
    const auto& name = budget.meta.name;
    if (budget.pods && budget.pods->labels.contains("longhorn.io/component")) {
        return {.owner = BudgetOwner::longhorn,
                .fix =
                    "keep the budget; Longhorn removes it when no volume is attached to the node "
                    "and the node holds no volume's last healthy replica, so detach those volumes "
                    "or give them a replica on another node; only if Longhorn shows neither was "
                    "the budget left behind, and you can delete it"};
    }
    if (name.starts_with("rook-ceph-")) {
        return {.owner = BudgetOwner::rook,
                .fix =
                    "keep the budget; Rook allows the next eviction when Ceph's other daemons are "
                    "up and its placement groups are clean, so restore Ceph's health"};
    }
    if (name.starts_with("etcd-") || name.ends_with("-etcd") || name == "etcd") {
        return {.owner = BudgetOwner::etcd,
                .fix =
                    "keep the budget, which guards etcd's quorum; it allows the eviction when the "
                    "other members are healthy, so restore them first"};
    }
    return {.fix = fmt::format("add a ready replica, or relax PodDisruptionBudget {} unless it "
                               "guards data or a quorum",
                               full_name(budget.meta))};
}

// longhorn-manager's instance_manager_controller.go, Rook's clusterdisruption/osd.go, and
// guard_controller.go of OpenShift's library-go.
bool gives_way(const DisruptionBudget& budget) {
    const auto selects = [&budget](std::string_view key, std::string_view value) {
        return budget.pods &&
               std::ranges::any_of(budget.pods->labels, [key, value](const auto& each) {
                   return each.first == key && each.second == value;
               });
    };
    const bool is_guard = selects("app", "guard") && budget.meta.name.ends_with("-guard-pdb");
    return selects("longhorn.io/component", "instance-manager") ||
           ((is_guard || selects("app", "rook-ceph-osd")) && budget.allowed > 0);
}

}  // namespace scout::cluster
