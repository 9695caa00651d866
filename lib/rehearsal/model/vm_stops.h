// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "rehearsal/model/workload.h"
#include "rehearsal/procedure.h"

/// Which VMs a drain shuts down on each platform, and whether they start again.
namespace scout::rehearsal {

/// On an eviction, Cluster API's KubeVirt provider drains the guest's node for at most this long,
/// and then deletes the VMI.
inline constexpr std::int64_t guest_drain_seconds = 600;
inline constexpr std::string_view guest_node_cause = "guest-node";

/// Whether that provider has pods, and none is ready. Without pods, it may run in another cluster.
[[nodiscard]] bool is_guest_provider_down(const cluster::SchedulingObjects& objects);

/// Whether the upgrade does not evict a pod with these labels, so that it ends with its machine.
[[nodiscard]] bool is_left_to_machine(const Procedure& procedure, const SharedMap& labels);

/// For a VM with the eviction strategy External: makes it a shutdown and returns true, if it is a
/// guest cluster's node and the drain evicts it.
bool leave_to_cluster_api(const Procedure& procedure, Workload& vm);

/// Changes what the eviction strategy decided to what the platform does. Call it after the VM's
/// obstacles and its run strategy are known. `is_pinned`: its node affinity names one node.
void apply_platform(const Procedure& procedure, bool is_pinned, Workload& vm);

/// Whether the VM's label tells the platform's maintenance mode to stop it. Upgrades ignore it.
[[nodiscard]] bool asks_for_shutdown(const Procedure& procedure, const Workload& vm);

/// Why the drain shuts the VM down, as a clause.
[[nodiscard]] std::string shutdown_reason(const Procedure& procedure, const Workload& vm);

}  // namespace scout::rehearsal
