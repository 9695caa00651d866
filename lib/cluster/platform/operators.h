// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/shared_map.h"
#include "cluster/scheduler/scheduling_objects.h"

/// The budgets and pods of the operators that guard storage or a quorum. An operator can run on any
/// platform. docs/reference/platforms.md describes them.
namespace scout::cluster {

/// When an operator lets a drain pass its budget.
enum class Relief : std::uint8_t {
    none,            ///< the eviction API's rules alone decide
    safe_replicas,   ///< no Longhorn volume needs the node
    no_volumes,      ///< no Longhorn volume is attached anywhere
    one_domain,      ///< the OSDs of one failure domain go together, if all others are up
    clean_ceph,      ///< Rook replaces the budget with the one above when Ceph has recovered
    after_uncordon,  ///< the evicted pod counts again when its node is back
};

[[nodiscard]] constexpr bool is_for_osds(Relief relief) {
    return relief == Relief::one_domain || relief == Relief::clean_ceph;
}

struct Operator {
    std::string_view name;
    std::string_view cause;    ///< of the blockers and findings about its budgets
    std::string_view summary;  ///< a noun phrase: what holds the drain
    std::string_view fix;      ///< for a budget that refuses an eviction
    std::string_view inspect;  ///< arguments of kubectl that show its state, without a namespace
    std::string_view waits_for = {};   ///< completes "the drain waits until"
    std::string_view precaution = {};  ///< what to do if that cannot be checked
};

extern const Operator longhorn_operator;
extern const Operator rook_operator;
extern const Operator guard_operator;

struct OperatorBudget {
    const Operator* owner = nullptr;
    Relief relief = Relief::none;
    // A budget must match all of these that are set.
    std::string_view name_prefix = {};
    std::string_view name_suffix = {};
    std::string_view label = {};  ///< a key in its selector
    std::string_view value = {};  ///< the only value that the selector allows for it
};

/// Null for any other budget.
[[nodiscard]] const OperatorBudget* operator_budget(const DisruptionBudget& budget);

/// What an operator does after the eviction of a pod that it creates itself.
enum class Comeback : std::uint8_t { unknown, same_node, any_node };

[[nodiscard]] Comeback comeback_of(const ScheduledPod& pod);
[[nodiscard]] bool is_osd(const SharedMap& labels);

/// Whether the eviction API lets a pod that is not ready go while the budget allows so many.
[[nodiscard]] bool lets_unready_go(const DisruptionBudget& budget, std::int64_t allowed);

/// What to do when the budget refuses the pod's eviction. `pod` may be null. `remedy` is how a
/// budget that no operator owns gets another healthy pod.
[[nodiscard]] std::string budget_fix(const DisruptionBudget& budget, const ScheduledPod* pod,
                                     std::string_view remedy = "add a ready replica");

}  // namespace scout::cluster
