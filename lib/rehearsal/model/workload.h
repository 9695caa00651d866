// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/disks/disk_plan.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"
#include "migration/scheduler/cluster.h"

namespace scout::rehearsal {

namespace scheduling = migration::scheduling;

/// Nodes are indexes in Objects::nodes.
inline constexpr std::size_t no_node = std::numeric_limits<std::size_t>::max();

inline constexpr std::string_view disk_move_cause = "disk-move";

/// Whether a node accepts a pod, from best to worst.
enum class Fit : std::uint8_t {
    can,
    unknown,
    fails,  ///< the scheduler may choose the node, but the migration fails there
    no,
};

/// A pod's fit on each node, apart from other pods: before the node's drain and after it.
using Fits = std::array<std::vector<Fit>, 2>;

/// What a drain does with a pod.
enum class Role : std::uint8_t {
    stays,        ///< a DaemonSet's pod or a mirror pod
    vanishes,     ///< nothing replaces it
    rescheduled,  ///< its controller replaces it
    vm,
};

/// A VM or another pod.
struct Workload {
    std::string name;
    Role role = Role::vanishes;
    std::size_t home = no_node;
    const scheduling::Pod* pod = nullptr;               ///< as it is now
    const scheduling::Pod* next = nullptr;              ///< its replacement or target pod
    const cluster::ScheduledPod* object = nullptr;      ///< null for a rendered launcher
    const cluster::Preferences* preferences = nullptr;  ///< may be null
    const Fits* fits = nullptr;                         ///< null unless it can be placed again
    std::vector<std::size_t> budgets = {};              ///< indexes in SchedulingObjects::budgets
    bool returns = false;  ///< its operator creates it again on its node after the uncordon

    // Of VMs only.
    const kube::Vmi* vmi = nullptr;
    const kube::LauncherPod* launcher = nullptr;
    cluster::InDrain in_drain = cluster::InDrain::moved;
    std::string strategy = {};
    std::optional<std::int64_t> seconds = std::nullopt;  ///< of one migration, or its timeout
    bool converges = true;
    bool times_out = false;                                ///< it is certain not to converge
    std::vector<std::string> obstacles = {};               ///< they hold for every node
    std::string fix = {};                                  ///< for the obstacles
    std::vector<std::string> obstacle_names = {};          ///< their keys, or else their codes
    std::vector<std::string> doubts = {};                  ///< why no node is certain
    bool is_migrating = false;                             ///< see all_doubts()
    bool is_pending = false;                               ///< that migration has not started
    std::size_t moving_to = no_node;                       ///< the target of its present migration
    std::optional<std::size_t> target_pod = std::nullopt;  ///< that migration's, as a workload
    std::string_view stop_cause = {};  ///< set if the platform stops it instead of evicting it
    bool restarts = false;             ///< after a shutdown, or the loss of its node
    /// The workload of its next start, if a drain shuts it down and it restarts.
    std::optional<std::size_t> restart = std::nullopt;
    /// Set in that workload: the node where the VM runs now.
    std::optional<std::size_t> origin = std::nullopt;
    bool may_need_less = false;  ///< `next` may be stricter than the real target pod
    bool needs_raised_quota = false;
    bool is_guest_node = false;  ///< Cluster API shuts it down after an eviction
    /// Of a VM: nothing is wrong with its present migration. Of a launcher: it is the target of
    /// such a migration, or only waits for its VM's disks.
    bool is_routine = false;
    const cluster::DiskPlan* disks = nullptr;        ///< its disks move with it; `next` lacks them
    const cluster::DiskIssue* disk_issue = nullptr;  ///< why they do not, although that is wanted
    /// The bytes of a volume migration that KubeVirt has accepted. Any migration carries it out.
    std::optional<std::int64_t> pending_copy = std::nullopt;
    bool stays_local = false;  ///< a new claim of either kind of copy is not ReadWriteMany

    [[nodiscard]] bool migrates() const {
        return role == Role::vm && in_drain != cluster::InDrain::shut_down;
    }
    [[nodiscard]] std::vector<std::string> all_doubts() const {
        auto out = doubts;
        if (is_migrating && !is_routine) {
            out.emplace_back(is_pending ? "it has a migration that has not started"
                                        : "it is migrating now");
        }
        return out;
    }
    /// Whether only input that is missing keeps its disks, and so the VM, from moving.
    [[nodiscard]] bool has_unchecked_disks() const {
        return disk_issue != nullptr && disk_issue->verdict == migration::Verdict::unknown &&
               obstacle_names.front() == disk_move_cause;
    }
    /// Whether it counts as being on the target of its present migration.
    [[nodiscard]] bool arrives() const { return is_routine && moving_to != no_node; }
    [[nodiscard]] bool is_ready() const { return object == nullptr || object->ready; }
};

}  // namespace scout::rehearsal
