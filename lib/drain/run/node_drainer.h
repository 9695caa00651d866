// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/clock.h"
#include "drain/gates.h"
#include "drain/run/loss_watch.h"
#include "drain/run/mover.h"
#include "drain/run/pod_evictor.h"
#include "drain/run/run_state.h"

namespace scout::drain {

/// Empties the open nodes, and asks the gates for them.
class NodeDrainer {
public:
    NodeDrainer(RunState& run, LossWatch& losses, DiskMoves& disks)
        : run_(&run), losses_(&losses), disks_(&disks) {}

    /// Call it after each observation.
    void observe();
    /// A node has not stayed ready while nobody could see it.
    void restart_settling() { steady_since_.clear(); }

    /// The step's other nodes are the open ones. It is valid until the next observation.
    [[nodiscard]] GateQuery query(Point point, const std::string& node);
    /// The objections that hold the run, which it reports.
    [[nodiscard]] Warnings objections(const GateQuery& query);
    /// Empty once all gates are open on fresh objects. A node that has a VM is drained again.
    [[nodiscard]] Next pass(const GateQuery& query);

    /// Takes the nodes in Phase::draining to Phase::drained. Empty once there are none.
    [[nodiscard]] Next move_vms();
    /// Empty once no more VMs can return to the node.
    [[nodiscard]] Next move_back(const std::string& node);
    /// Empty once the drained node's pods are gone, or without --evict-pods.
    [[nodiscard]] Next evict_pods(const std::string& node);

    [[nodiscard]] bool is_moving_disks() const { return disks_->is_busy(); }
    /// Null unless VMs are being moved.
    [[nodiscard]] Mover* mover() const { return mover_.get(); }

private:
    RunState* run_;
    LossWatch* losses_;
    DiskMoves* disks_;
    std::unique_ptr<Mover> mover_;
    std::map<std::string, PodEvictor> evictors_;
    std::shared_ptr<const cluster::Dump> seen_;  ///< `model_` refers to it
    std::unique_ptr<LazyModel> model_;
    Names were_schedulable_;
    /// By node, after its command: whether it exists, and since when it has been ready or gone.
    std::map<std::string, std::pair<bool, SteadyTime>> steady_since_;
};

}  // namespace scout::drain
