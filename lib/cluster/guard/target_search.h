// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>

#include "cluster/guard/subject.h"
#include "cluster/levels/node_classes.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_search.h"

namespace scout::cluster::guarding {

struct TargetResult {
    migration::Verdict verdict = migration::Verdict::can;
    std::string reason = {};  ///< one clause
};

/// Finds out whether a running VM has a migration target. Refers to its arguments.
class TargetSearch {
public:
    /// `map` and `view` may be null.
    TargetSearch(const Objects& objects, const migration::CpuMap* map, const SchedulingView* view);

    /// An empty `target` stands for any node.
    [[nodiscard]] TargetResult find(const Subject& vm, std::string_view target);

private:
    /// What VMs with the same selectors share on one class of nodes.
    struct Shared {
        migration::MovingVm vm;
        std::size_t node_class = 0;
        const migration::GuestCpu* running_cpu = nullptr;
        CpuDemand demand;
        SharedOutcomes outcomes = {};
        std::size_t last_target = 0;
    };

    [[nodiscard]] Shared& shared_for(const Subject& vm, const kube::Node& node);
    [[nodiscard]] TargetResult search_nodes(const Subject& vm, const kube::Node& own,
                                            std::string_view target);

    const Objects* objects_;
    const migration::CpuMap* map_;
    const SchedulingView* view_;
    Obstacles obstacles_;
    FailedMigrations failures_;
    std::map<TscLabels, NodeClasses> classes_;
    std::list<Shared> shared_;
};

}  // namespace scout::cluster::guarding
