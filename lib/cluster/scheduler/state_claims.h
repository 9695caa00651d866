// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "cluster/scheduler/scheduling_objects.h"
#include "migration/scheduler/cluster.h"

/// Unless the claim of a VM's persistent state is shared, KubeVirt creates a new one for each
/// migration (pkg/storage/backend-storage).
namespace scout::cluster {

inline constexpr std::string_view state_claim_prefix = "persistent-state-for";

/// What answers call the successor of this claim. No real claim can have that name.
[[nodiscard]] inline std::string next_state_claim(const std::string& claim) {
    return claim + " (new)";
}

/// Adds the successors with their volumes, if the input shows which nodes can use them.
void add_next_state_claims(const SchedulingObjects& objects,
                           migration::scheduling::Cluster& cluster);

/// For an input without allowedTopologies. The class of the successors stays known only if it has
/// volumes, and none of them is limited to some nodes.
void forget_doubtful_state_class(SchedulingObjects& objects);

/// Why a successor was not added, as a clause.
[[nodiscard]] std::string next_state_claim_doubt(const SchedulingObjects& objects);

}  // namespace scout::cluster
