// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "kube/kubevirt/migration.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::cluster {

/// The 20 most recent migrations that succeeded and have usable timestamps. Pure.
[[nodiscard]] std::vector<const kube::Migration*> overhead_samples(
    std::vector<const kube::Migration*> migrations);

/// How long these migrations took apart from their copying. Without samples, the default. Pure.
[[nodiscard]] migration::MigrationOverhead learn_overhead(
    std::vector<const kube::Migration*> migrations);
[[nodiscard]] migration::MigrationOverhead learn_overhead(
    const std::vector<kube::Migration>& migrations);

}  // namespace scout::cluster
