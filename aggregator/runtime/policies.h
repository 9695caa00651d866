// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/move_policy.h"
#include "kube/kubevirt/migration_policy.h"
#include "kube/watch/informer.h"
#include "migration/policy/migration_policy.h"

namespace scout::aggregator {

/// The watched MigrationPolicies, without those that virt-scout creates for a single migration.
[[nodiscard]] inline std::vector<migration::MigrationPolicy> lasting_policies_of(
    const kube::Informer<kube::MigrationPolicy>& informer) {
    std::vector<migration::MigrationPolicy> policies;
    informer.each([&policies](const auto& policy) {
        if (!cluster::is_move_policy(*policy)) {
            policies.push_back(cluster::plain_policy(*policy));
        }
    });
    return policies;
}

}  // namespace scout::aggregator
