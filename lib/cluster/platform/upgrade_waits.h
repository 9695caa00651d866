// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/remedy/remedy.h"

/// What Harvester's upgrade waits for on each node, without a time limit. It follows
/// command_pre_drain in package/upgrade/upgrade_node.sh of Harvester 1.8.2. The objects must have
/// their `scheduling`.
namespace scout::cluster {

inline constexpr std::string_view degraded_volume_cause = "degraded-volume";
inline constexpr std::string_view remaining_vm_cause = "remaining-vm";

/// An object that keeps a platform's upgrade from beginning or from going on.
struct UpgradeHold {
    std::string_view cause;  ///< one of a drain's
    std::string object;      ///< KIND/NAMESPACE/NAME or KIND/NAME
    std::string text;        ///< a noun phrase that names the object and its state
    std::string node = {};   ///< whose step it holds; empty for every node
    bool may_pass = false;   ///< it can end by itself
    std::vector<remedy::Action> actions = {};

    [[nodiscard]] remedy::Remedy fix() const;
};
using UpgradeHolds = std::vector<UpgradeHold>;

/// `state` completes "the Longhorn volume X, which".
[[nodiscard]] UpgradeHold volume_hold(std::string_view cause, const LonghornVolume& volume,
                                      std::string_view state);

/// The nodes without the witness.
[[nodiscard]] std::size_t count_harvester_hosts(const Objects& objects);

/// What the steps would wait for now, in the script's order.
[[nodiscard]] UpgradeHolds upgrade_waits(const Objects& objects);

/// Such as "pre-drain". Empty unless the pod belongs to a job that upgrades its node.
[[nodiscard]] std::string_view upgrade_step_of(const ScheduledPod& pod);

/// What holds the job's pod. Empty unless it is such a pod, and has run for too long.
[[nodiscard]] UpgradeHolds holds_of_stuck_step(const Objects& objects, const ScheduledPod& job);

/// By its pods and its marks on nodes, because reading the Upgrade object would need another right.
[[nodiscard]] bool is_upgrade_under_way(const Objects& objects);

}  // namespace scout::cluster
