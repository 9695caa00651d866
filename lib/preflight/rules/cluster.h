// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "preflight/model/result.h"
#include "preflight/model/snapshot.h"

namespace scout::preflight {

/// What both clusters must have, whichever VM moves: gate, controllers, an address, NetworkPolicies
/// that let migrations through (dossier §6.6, §8); and what of it could not be read. `side`:
/// "source" or "target". `far`: the sync ports that it will dial. Pure, as all rules.
void judge_cluster(const Snapshot& cluster, std::string_view side,
                   const std::vector<std::string>& far, Findings& out);

/// Versions and settings of the two KubeVirt objects against each other.
void judge_configs(Json source, Json target, Findings& out);

/// Of one VM, on either side: migrations beside its `own` that stand in the way or have its id.
/// `unfinished`: all of the cluster.
void judge_migrations(const std::vector<Json>& unfinished, const kube::ObjectName& vmi, Json own,
                      std::string_view side, Findings& out);

}  // namespace scout::preflight
