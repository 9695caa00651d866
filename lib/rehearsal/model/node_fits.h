// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/levels/node_classes.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/rules.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/placement/target_pod.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/procedure.h"

namespace scout::rehearsal {

/// What a VM's migrations require of a node's labels and CPU. All its migrations require the same:
/// the first one freezes the selectors, and the guest keeps its CPU.
struct GuestDemand {
    migration::MovingVm vm;
    migration::TargetPod selectors;
    SharedMap node_selector;  ///< all labels of `selectors`
    migration::GuestCpu cpu;
};

struct Guest {
    std::shared_ptr<const GuestDemand> demand;
    const migration::GuestCpu* running = nullptr;  ///< as an agent reports it
    cluster::FailureEvidence failures = {};
    std::size_t home = no_node;
};

/// A pod that needs a node.
struct Arriving {
    const scheduling::Pod* pod = nullptr;
    const kube::Vmi* vmi = nullptr;               ///< null unless the pod is a launcher
    const kube::LauncherPod* launcher = nullptr;  ///< the current one; may be null
    const Guest* guest = nullptr;                 ///< null unless the pod is a migration's target
};

/// Checks all that does not depend on other pods. Refers to the view and the map.
class NodeFits {
public:
    NodeFits(const cluster::SchedulingView& view, const std::optional<migration::Profile>& after,
             const migration::CpuMap* map, const Procedure& procedure);

    /// The node before its drain, or after it. With a surge, that is its replacement.
    [[nodiscard]] const scheduling::Node& node(std::size_t at, bool drained) const;
    /// Equal VMs on nodes of one class share the result.
    [[nodiscard]] std::shared_ptr<const GuestDemand> demand_of(const Workload& vm) const;
    /// For each node.
    [[nodiscard]] std::vector<migration::Comparison> answers(const Arriving& arriving,
                                                             bool drained) const;
    /// The same without the reasons. Equal results have the same address.
    [[nodiscard]] const Fits& fits(const Arriving& arriving);

private:
    /// All nodes in one of the two conditions, without pods.
    struct EmptyNodes {
        EmptyNodes(cluster::Objects of_nodes, const cluster::SchedulingView& view,
                   const migration::CpuMap* map, bool are_new);

        cluster::Objects objects;
        scheduling::Cluster cluster;
        scheduling::Filters filters;
        cluster::NodeClasses classes;
    };

    [[nodiscard]] const EmptyNodes& nodes(bool drained) const {
        return drained ? nodes_.back() : nodes_.front();
    }
    [[nodiscard]] std::string shape(const Arriving& arriving);

    const cluster::SchedulingView& view_;
    const migration::CpuMap* map_;
    std::deque<EmptyNodes> nodes_;  ///< one only if a drain changes no node
    bool has_emulation_ = false;    ///< of any CPUProfile
    std::vector<migration::GuestCpu> cpus_;
    /// By the class of the VM's node, each with the VM apart from its node.
    mutable std::map<
        std::size_t,
        std::vector<std::pair<migration::MovingVm, std::shared_ptr<const GuestDemand>>>>
        demands_;
    std::set<Fits> distinct_;
    std::map<std::string, const Fits*> by_shape_;
};

/// Adds the scheduler's findings to an answer.
void add_findings(scheduling::Findings findings, migration::Comparison& answer);

}  // namespace scout::rehearsal
