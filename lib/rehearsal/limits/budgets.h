// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/platform/operators.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "rehearsal/limits/ceph_drain.h"
#include "rehearsal/limits/limit_warnings.h"
#include "rehearsal/limits/longhorn_drain.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// Why a pod stays on its node.
struct Refusal {
    std::optional<Blocker> blocker;  ///< without its node and step; none if that is uncertain
    std::string doubt;
};

/// The eviction API, the PodDisruptionBudgets and their operators during one simulation. Refers to
/// the state.
class Budgets {
public:
    explicit Budgets(State& state);

    /// The nodes are cordoned, and their pods are still on them.
    void begin_step(const std::vector<std::size_t>& nodes);
    /// Whether the eviction is allowed now. If so, it is counted.
    [[nodiscard]] bool evict(const Workload& one);
    /// The replacement of an evicted pod has got a node.
    void replace(const Workload& one);
    /// The nodes are uncordoned. Operators put their own pods back on them.
    void end_step(const std::vector<std::size_t>& nodes);
    /// For a pod that evict() refuses. `pending` are the workloads that wait for a node.
    [[nodiscard]] Refusal refusal(const Workload& one,
                                  const std::vector<std::size_t>& pending) const;
    /// At the end of the simulation.
    void add_warnings(std::vector<Warning>& out) const;

private:
    struct Budget {
        const cluster::DisruptionBudget* object = nullptr;
        const cluster::OperatorBudget* known = nullptr;
        std::int64_t allowed = 0;             ///< evictions
        std::size_t unready = 0;              ///< pods of an operator's budget
        std::vector<std::size_t> nodes = {};  ///< that have a guard pod

        [[nodiscard]] cluster::Relief relief() const {
            return known == nullptr ? cluster::Relief::none : known->relief;
        }
    };

    [[nodiscard]] std::size_t index_of(const Workload& one) const;
    [[nodiscard]] bool counts(const Workload& one) const;
    [[nodiscard]] bool take(const Workload& one, Budget& budget);
    [[nodiscard]] bool pass_longhorn(const Workload& one, std::size_t node);
    [[nodiscard]] bool is_last_node() const;
    void restore_guards(std::size_t node);
    [[nodiscard]] Refusal longhorn_refusal(std::size_t node, Blocker blocker) const;
    /// Whether another node of this step has lost a pod of the same budget that is not back.
    [[nodiscard]] bool has_sibling_in_step(const Workload& one,
                                           const std::vector<std::size_t>& pending) const;
    [[nodiscard]] Refusal budget_refusal(const Workload& one,
                                         const std::vector<std::size_t>& pending) const;

    State* state_;
    std::vector<Budget> budgets_;
    std::vector<std::size_t> guards_;     ///< budgets with Relief::after_uncordon
    std::vector<std::size_t> returning_;  ///< workloads that were evicted in this step
    std::vector<std::size_t> source_;     ///< by workload: the node that it leaves
    CephDrain ceph_;
    LonghornDrain longhorn_;
    PassedLimits passed_;
};

}  // namespace scout::rehearsal
