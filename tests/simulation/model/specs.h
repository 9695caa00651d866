// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "simulation/scheduler.h"

/// The model's inputs. It draws no random numbers, so a scenario varies these.
namespace scout::simulation {

/// The namespace of all VMs.
inline const std::string vm_namespace = "vms";

struct VmSpec {
    std::string name;
    std::string node;
    bool prestop = true;  ///< its launcher pods have the preStop hook
    std::chrono::seconds grace{30};
    std::string eviction_strategy = "LiveMigrate";
    bool migratable = true;
    bool schedulable = true;  ///< its target pods find a node
    /// The agent cannot measure the progress of 64 MiB or less, so such a copy looks on time.
    std::uint64_t memory_mib = 1024;
    std::uint64_t dirty_mib_s = 0;
    std::optional<Duration> shutdown_time = Duration{2'000};  ///< none: it ignores the button

    Duration target_start_time{5'000};  ///< from a target pod's creation until it is ready
    Duration prepare_time{2'000};       ///< from the hand-off until the target listens
    Duration copy_time{4'000};
    std::optional<Duration> converged_copy_time;  ///< replaces copy_time with auto-converge
    Duration final_copy_time{4'000};              ///< once in post-copy, or with a paused guest
    unsigned failing_copies = 0;                  ///< its first copies fail
    std::optional<Duration> failure_time;         ///< into such a copy; none: at its end
    unsigned earlier_failures = 0;  ///< evacuations that failed just before the VM was added
    std::optional<std::chrono::seconds> post_copy_after;  ///< by a MigrationPolicy of its own
    Duration abort_time{500};
    Duration report_time{4'000};         ///< from the switch-over until the target reports it
    Duration source_exit_time{3'000};    ///< from the switch-over until the source launcher exits
    Duration failed_target_time{8'000};  ///< from a failure until the target launcher exits
    Duration response_time{2};           ///< of each call to its launchers
    Duration undefine_time{1'000};       ///< from the switch-over until the source has no domain
    Duration final_deletion_time{
        500};  ///< from a launcher's exit until the kubelet deletes its pod
    bool descending_pod_uids = false;
};

struct ClusterSpec {
    std::vector<std::string> nodes;
    unsigned slots_per_node = 2;
    unsigned slots_per_cluster = 5;
    bool plugins = true;         ///< KubeVirt's feature gate
    bool accepts_stamp = false;  ///< a fork that lets virt-scout write the evacuation mark
    bool allow_post_copy = false;
    std::int64_t completion_timeout_per_gib = 150;  ///< seconds
    Duration controller_lag{20};                    ///< until virt-controller reacts to a change
    Duration handler_lag{10};
    Duration kubelet_lag{50};
    Duration folder_removal_time{2'000};  ///< a pod's folder outlasts its launcher by this time
    /// KubeVirt 1.9 fills a free slot at once. The fault run's stand-in waits for the next retry.
    bool fills_slots_at_once = true;
    Duration cache_lag{0};  ///< of the VMIs that virt-handler and the evacuation controller read
    std::string version = "v1.9.0";  ///< v1.6.0 cannot cancel an evacuation
};

}  // namespace scout::simulation
