// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster {

/// Who maintains a PodDisruptionBudget. The budgets of operators guard data or a quorum.
enum class BudgetOwner : std::uint8_t { user, longhorn, rook, etcd };

struct BudgetAdvice {
    BudgetOwner owner = BudgetOwner::user;
    std::string fix;
};

/// What to do when the budget refuses an eviction.
[[nodiscard]] BudgetAdvice budget_advice(const DisruptionBudget& budget);

/// Whether its operator lifts the budget for the drain of one node, provided that the data or the
/// quorum is safe. A budget of Rook or OpenShift that allows nothing now shows that it is not.
[[nodiscard]] bool gives_way(const DisruptionBudget& budget);

}  // namespace scout::cluster
