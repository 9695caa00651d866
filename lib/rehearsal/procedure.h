// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "cluster/platform/platforms.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// The nodes of each step, as indexes in Objects::nodes.
using Steps = std::vector<std::vector<std::size_t>>;

/// How the nodes are drained: the platform's way, with the user's choices applied.
struct Procedure {
    const cluster::Platform* platform = cluster::find_platform("kubernetes");
    bool is_upgrade = false;  ///< the platform drains the nodes, and not the user
    /// If not 0, new nodes replace the drained ones, and so many are added before each step.
    std::size_t surge = 0;
    std::vector<std::string> ignored_budgets = {};  ///< as in Choices
    bool skips_drain = false;  ///< the upgrade of a single node only stops its VMs
    DiskChoice disks = {};
    cluster::DrainDeadline deadline = {};
    // As in Choices.
    std::set<std::string> stop = {};
    std::set<std::string> skip = {};
    bool stop_unmovable = false;
    /// `scoutctl drain` empties the nodes. It moves VMs first, whatever their eviction strategy.
    bool is_own_drain = false;

    [[nodiscard]] bool stops_vms() const { return is_upgrade && platform->stops_vms; }
};

/// What answers call the node that replaces this one.
[[nodiscard]] inline std::string replacement_name(const std::string& node) {
    return node + "-new";
}

/// A chosen platform makes any drain its upgrade. Errors: invalid for an unknown platform.
[[nodiscard]] Result<Procedure> procedure_of(const cluster::Objects& objects,
                                             const Choices& choices, bool is_upgrade);

[[nodiscard]] bool is_control_plane(const kube::Node& node);

/// Splits the nodes into steps of this size, in their order.
[[nodiscard]] Steps steps_of(const std::vector<std::size_t>& nodes, std::size_t at_once);

/// A node that OpenShift does not update, and that counts against its pool's maxUnavailable.
struct UnavailableNode {
    std::size_t node = 0;
    std::string pool;
    bool stalls_pool = false;       ///< no node of the pool is updated
    std::string_view missing = {};  ///< the input that it takes to be sure of that
};

/// Such as "is cordoned". Empty for a node that is ready and schedulable.
[[nodiscard]] std::string_view unavailability(const kube::Node& node, bool counts_conditions);

struct UpgradeSteps {
    Steps steps;
    std::vector<std::string> paused_pools;  ///< their steps come last
    std::vector<UnavailableNode> unavailable = {};
};

/// The steps in which the platform upgrades these nodes. `at_once` overrides the size of a step,
/// but for the control plane.
[[nodiscard]] UpgradeSteps upgrade_steps(const cluster::Objects& objects,
                                         const Procedure& procedure,
                                         const std::vector<std::size_t>& nodes,
                                         std::optional<std::size_t> at_once);

}  // namespace scout::rehearsal
