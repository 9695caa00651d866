// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/limits/budgets.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/platform/operators.h"
#include "rehearsal/causes.h"
#include "rehearsal/limits/limit_warnings.h"
#include "rehearsal/limits/longhorn_drain.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

using cluster::Relief;

constexpr const char* one_node_fix =
    "keep the budget, and drain these nodes one at a time; the pod that is down must be back first";

/// The eviction API deletes a pod in the phase Pending without a look at its budgets.
bool is_exempt(const Workload& one) {
    return one.object != nullptr && one.object->pending;
}

constexpr std::string_view failure_domain_doubt =
    "Rook drains OSD nodes together only within one failure domain, and the failure domain of "
    "Ceph's pools is not known";

Refusal surge_doubt(std::string_view owner) {
    return {.blocker = {},
            .doubt = fmt::format("{} must rebuild on a new node what ran on a replaced one, "
                                 "which is not rehearsed",
                                 owner)};
}

Blocker budget_blocker(const std::string& budget, std::string fix, std::string_view cause) {
    return {.vmi = {},
            .node = {},
            .reasons = {fmt::format("PodDisruptionBudget {} allows no further disruption", budget)},
            .fix = std::move(fix),
            .cause = std::string{cause}};
}

}  // namespace

Budgets::Budgets(State& state) : state_(&state), ceph_(state.model()), longhorn_(state) {
    for (const auto& budget : state.model().objects().scheduling->budgets) {
        budgets_.push_back({.object = &budget,
                            .known = cluster::operator_budget(budget),
                            .allowed = budget.allowed.value_or(0)});
        if (budgets_.back().relief() == Relief::after_uncordon) {
            guards_.push_back(budgets_.size() - 1);
        }
    }
    for (const auto& one : state.model().workloads()) {
        source_.push_back(one.home);
        if (one.budgets.size() == 1) {
            auto& budget = budgets_[one.budgets[0]];
            budget.unready += one.is_ready() ? 0U : 1U;
            if (budget.relief() == Relief::after_uncordon) {
                budget.nodes.push_back(one.home);
            }
        }
    }
}

std::size_t Budgets::index_of(const Workload& one) const {
    return static_cast<std::size_t>(&one - state_->model().workloads().data());
}

/// Whether the pod is healthy while it has a node. An operator's pod that waits for a node in the
/// input is taken for one that a drain has evicted.
bool Budgets::counts(const Workload& one) const {
    return one.is_ready() || (one.home == no_node && one.budgets.size() == 1 &&
                              budgets_[one.budgets[0]].known != nullptr);
}

void Budgets::begin_step(const std::vector<std::size_t>& nodes) {
    for (const auto node : nodes) {
        for (const auto each : state_->on(node)) {
            source_[each] = node;
        }
    }
    longhorn_.begin_step(nodes);
}

bool Budgets::evict(const Workload& one) {
    if (!one.budgets.empty() && (counts(one) || !is_exempt(one)) &&
        (one.budgets.size() > 1 || !take(one, budgets_[one.budgets[0]]))) {
        return false;
    }
    ceph_.note_eviction(one, source_[index_of(one)]);
    longhorn_.note_eviction(one);
    if (one.returns) {
        returning_.push_back(index_of(one));
    }
    return true;
}

bool Budgets::take(const Workload& one, Budget& budget) {
    const auto node = source_[index_of(one)];
    if (budget.relief() == Relief::safe_replicas) {
        return pass_longhorn(one, node);
    }
    if (!budget.object->allowed) {
        return false;
    }
    if (!counts(one) && cluster::lets_unready_go(*budget.object, budget.allowed)) {
        return true;
    }
    if (is_for_osds(budget.relief())) {
        const bool passes = ceph_.hold(one, node, *budget.object).reason.empty();
        if (passes) {
            passed_.osds.insert(one.name);
        }
        return passes;
    }
    if (!counts(one) || budget.allowed <= 0) {
        // With all nodes drained, Longhorn has no attached volume, and deletes the budget.
        return budget.relief() == Relief::no_volumes && is_last_node();
    }
    --budget.allowed;
    if (budget.relief() == Relief::after_uncordon) {
        passed_.guards.insert(one.name);
    }
    return true;
}

bool Budgets::pass_longhorn(const Workload& one, std::size_t node) {
    auto needs = longhorn_.needs(node);
    if (needs.empty() ? longhorn_.is_left_behind(node)
                      : needs.begin()->first <= VolumeNeed::uncertain) {
        return false;
    }
    passed_.instance_managers.insert(one.name);
    for (auto& [need, volumes] : needs) {
        auto& [pods, all_volumes] = passed_.volumes[need];
        pods.insert(one.name);
        for (const auto& each : volumes) {
            all_volumes.insert(each.first);
        }
    }
    return true;
}

bool Budgets::is_last_node() const {
    for (std::size_t node = 0; node < state_->model().node_count(); ++node) {
        if (!state_->is_closed(node)) {
            return false;
        }
    }
    return true;
}

void Budgets::replace(const Workload& one) {
    ceph_.note_replacement(one);
    if (one.budgets.size() != 1 || !counts(one)) {
        return;
    }
    auto& budget = budgets_[one.budgets[0]];
    if (one.is_ready() || budget.unready == 0) {
        ++budget.allowed;
    } else if (--budget.unready == 0) {
        // Rook lowers its budget while a monitor is down, and raises it again afterwards.
        budget.allowed = std::max<std::int64_t>(budget.allowed, 0) + 1;
    }
}

void Budgets::end_step(const std::vector<std::size_t>& nodes) {
    for (const auto each : std::exchange(returning_, {})) {
        state_->restore(each);
        replace(state_->model().workloads()[each]);
    }
    for (const auto node : nodes) {
        restore_guards(node);
    }
    longhorn_.end_step();
}

/// A control-plane node that is cordoned in the input may have lost its guard pods already.
void Budgets::restore_guards(std::size_t node) {
    const auto& object = state_->model().objects().nodes[node];
    if (!object.unschedulable || !object.labels.contains("node-role.kubernetes.io/master")) {
        return;
    }
    for (const auto each : guards_) {
        if (std::ranges::count(budgets_[each].nodes, node) == 0) {
            ++budgets_[each].allowed;
        }
    }
}

Refusal Budgets::longhorn_refusal(std::size_t node, Blocker blocker) const {
    const auto needs = longhorn_.needs(node);
    if (needs.empty()) {
        return {.blocker = std::move(blocker), .doubt = {}};
    }
    const auto& [worst, volumes] = *needs.begin();
    if (worst == VolumeNeed::uncertain) {
        return {.blocker = {}, .doubt = volumes.begin()->second};
    }
    blocker.reasons.clear();
    std::vector<std::string> names;
    for (const auto& [need, each] : needs) {
        for (const auto& [name, sentence] : each) {
            if (need < VolumeNeed::uncertain) {
                blocker.reasons.push_back(sentence);
            }
            if (need == worst) {
                names.push_back(name);
            }
        }
    }
    blocker.cause = worst == VolumeNeed::last_replica ? "last-replica" : "attached-volume";
    blocker.fix = fmt::format("for volume {}, {}", cluster::first_names(names, 3),
                              general_fix(blocker.cause));
    return {.blocker = std::move(blocker), .doubt = {}};
}

bool Budgets::has_sibling_in_step(const Workload& one,
                                  const std::vector<std::size_t>& pending) const {
    const auto is_one = [this, &one](std::size_t each) {
        const auto from = source_[each];
        return state_->model().workloads()[each].budgets == one.budgets && from != no_node &&
               from != source_[index_of(one)] && state_->is_closed(from);
    };
    return std::ranges::any_of(pending, is_one) || std::ranges::any_of(returning_, is_one);
}

Refusal Budgets::budget_refusal(const Workload& one,
                                const std::vector<std::size_t>& pending) const {
    const auto& all = state_->model().workloads();
    const auto& budget = budgets_[one.budgets[0]];
    const auto name = cluster::full_name(budget.object->meta);
    const auto node = source_[index_of(one)];
    auto blocker = budget_blocker(name, cluster::budget_fix(*budget.object, one.object),
                                  budget.known == nullptr ? "budget" : budget.known->owner->cause);
    if (budget.relief() == Relief::safe_replicas) {
        return longhorn_refusal(node, std::move(blocker));
    }
    if (!budget.object->allowed) {
        return {.blocker = {}, .doubt = fmt::format("PodDisruptionBudget {} has no status", name)};
    }
    const auto is_sibling = [&all, &one](std::size_t each) {
        return all[each].budgets == one.budgets && all[each].home != no_node;
    };
    const auto waiting = std::ranges::find_if(pending, is_sibling);
    if (budget.known != nullptr && waiting != pending.end() &&
        state_->model().procedure().surge > 0) {
        return surge_doubt(budget.known->owner->name);
    }
    if (is_for_osds(budget.relief())) {
        auto hold = ceph_.hold(one, node, *budget.object);
        if (!hold.is_certain) {
            return {.blocker = {}, .doubt = std::string{failure_domain_doubt}};
        }
        blocker.reasons.push_back(std::move(hold.reason));
    } else if (waiting != pending.end()) {
        blocker.reasons.push_back(fmt::format("pod {} fits no node", all[*waiting].name));
        blocker.fix =
            cluster::budget_fix(*budget.object, one.object, "add a node for the pending pod");
    }
    if (budget.relief() != Relief::no_volumes && has_sibling_in_step(one, pending)) {
        blocker.fix = budget.known == nullptr ? "drain these nodes one at a time, or " + blocker.fix
                                              : std::string{one_node_fix};
    }
    return {.blocker = std::move(blocker), .doubt = {}};
}

Refusal Budgets::refusal(const Workload& one, const std::vector<std::size_t>& pending) const {
    Refusal out;
    if (one.budgets.size() > 1) {
        out.blocker = {
            .vmi = {},
            .node = {},
            .reasons = {fmt::format(
                "PodDisruptionBudgets {} and {} both select the pod, so the API server refuses to "
                "evict it",
                cluster::full_name(budgets_[one.budgets[0]].object->meta),
                cluster::full_name(budgets_[one.budgets[1]].object->meta))},
            .fix = general_fix("several-budgets"),
            .cause = "several-budgets"};
    } else {
        out = budget_refusal(one, pending);
    }
    if (out.blocker && one.role == Role::vm) {
        out.blocker->vmi = one.name;
    } else if (out.blocker) {
        out.blocker->pod = one.name;
    }
    return out;
}

void Budgets::add_warnings(std::vector<Warning>& out) const {
    add_limit_warnings(state_->model(), longhorn_, passed_, out);
}

}  // namespace scout::rehearsal
