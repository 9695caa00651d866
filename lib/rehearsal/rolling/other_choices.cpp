// SPDX-License-Identifier: Apache-2.0
// A bound that holds for every legal placement. A pod's weight is its largest share of any
// resource. To keep a pod off a node, the displaced pods must fill the node's slack in one
// resource, which takes at least that much weight, or one of them must conflict with the pod. The
// pod is safe if their weight does not suffice for the nodes that conflicts cannot close. Only the
// nodes that its topology spread and pod affinity are certain to allow count (neighbour_limits.h).
#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <numeric>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/name_list.h"
#include "cluster/platform/operators.h"
#include "migration/scheduler/free_resources.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/volumes.h"
#include "rehearsal/model/state.h"
#include "rehearsal/rolling/neighbour_limits.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {
namespace {

/// The number of pods that a pod cannot share a domain with, by topology key. An empty key stands
/// for the node itself.
using Conflicts = std::map<std::string, std::size_t>;
using Shares = std::vector<double>;  ///< by resource, of the largest node

/// Similar pods that are checked as one, with the largest requests among them.
struct Cohort {
    const Fits* fits = nullptr;
    Conflicts conflicts;
    NeighbourLimit limit;
    Shares requests;
    double least_weight = 0;
    std::vector<std::size_t> members;  ///< in the order of their first steps
    std::size_t at_risk = 0;           ///< so many of the first members are reported already
    std::size_t may_fail = 0;
    /// A target is certain until the totals of drained nodes and of lost capacity reach these.
    std::ptrdiff_t safe_nodes = 0;
    double safe_capacity = 0;
    bool has_failing_node = false;  ///< in any step so far

    // By node, in the present step.
    std::vector<Fit> fit = {};
    /// The weight that it can take besides the pod; negative if it has no capacity for the pod.
    std::vector<double> slack = {};
};

bool share_a_node(const Fits& a, const Fits& b) {
    for (std::size_t i = 0; i < a[0].size(); ++i) {
        if (std::min(a[0][i], a[1][i]) != Fit::no && std::min(b[0][i], b[1][i]) != Fit::no) {
            return true;
        }
    }
    return false;
}

class ChoiceBound {
public:
    ChoiceBound(const Model& model, const Steps& steps)
        : model_(model),
          all_(model.workloads()),
          steps_(steps),
          start_(model),
          step_of_(model.node_count(), steps.size()) {
        for (std::size_t i = 0; i < steps.size(); ++i) {
            for (const auto node : steps[i]) {
                step_of_[node] = i;
            }
        }
        for (std::size_t i = 0; i < all_.size(); ++i) {
            owners_[all_[i].pod] = owners_[all_[i].next] = i;
            if (!all_[i].next->ports.empty()) {
                with_ports_.push_back(i);
            }
        }
        if (!steps.empty()) {
            std::ranges::for_each(steps[0], [this](std::size_t node) { start_.cordon(node); });
        }
        measure_nodes();
        form_cohorts();
        for (auto& [key, cohort] : cohorts_) {
            std::ranges::sort(cohort.members, {},
                              [this](std::size_t each) { return first_step(all_[each]); });
        }
    }

    [[nodiscard]] std::vector<Warning> warnings() {
        std::vector<std::vector<const Workload*>> leaving(steps_.size() + 1);
        for (const auto& one : all_) {
            if (one.fits != nullptr) {
                leaving[first_step(one)].push_back(&one);
            }
        }
        for (std::size_t step = 0; step < steps_.size(); ++step) {
            drained_nodes_ += std::ssize(steps_[step]);
            lost_capacity_ += static_cast<double>(steps_[step].size());
            for (const auto* one : leaving[step]) {
                displace(*one);
            }
            for (auto& [key, cohort] : cohorts_) {
                advance(cohort, step);
                check(cohort, step);
            }
        }
        return describe();
    }

private:
    static constexpr std::string_view volumes = "attached volumes";

    [[nodiscard]] std::vector<Warning> describe() const {
        std::vector<Warning> out;
        if (!at_risk_.empty()) {
            const std::vector<std::string> names(at_risk_.begin(), at_risk_.end());
            out.push_back(
                {.code = "other-choice", .subjects = names, .text = other_choice_text(names)});
        }
        if (!may_fail_.empty()) {
            const std::vector<std::string> names(may_fail_.begin(), may_fail_.end());
            std::vector<std::string> nodes;
            for (std::size_t i = 0; i < fails_on_.size(); ++i) {
                if (fails_on_[i]) {
                    nodes.push_back(model_.node_name(i));
                }
            }
            std::ranges::sort(nodes);
            out.push_back({.code = "may-fail",
                           .subjects = names,
                           .text = fmt::format(
                               "KubeVirt may migrate {} to a node where the migration fails: {}",
                               cluster::first_names(names, 3), cluster::first_names(nodes, 3))});
        }
        return out;
    }

    [[nodiscard]] std::size_t first_step(const Workload& one) const {
        const auto node = one.origin.value_or(one.home);
        return node == no_node ? 0 : step_of_[node];
    }

    [[nodiscard]] Shares shares_of(const scheduling::Pod& pod) const {
        Shares out;
        out.reserve(largest_.size());
        for (const auto& [name, most] : largest_) {
            const auto amount = name == "pods"    ? 1
                                : name == volumes ? static_cast<std::int64_t>(pod.claims.size())
                                                  : scheduling::amount_of(pod.requests, name);
            out.push_back(static_cast<double>(amount) /
                          static_cast<double>(std::max<std::int64_t>(most, 1)));
        }
        return out;
    }

    void measure_nodes() {
        constexpr std::int64_t unlimited = std::int64_t{1} << 30U;
        const scheduling::Pod none;
        const scheduling::PodVolumes attached(model_.cluster(), start_.nodes(), none);
        std::vector<scheduling::Resources> free;
        free.reserve(start_.nodes().size());
        largest_ = {{"pods", 1}, {std::string{volumes}, 1}};
        for (const auto& node : start_.nodes()) {
            auto& own = free.emplace_back(scheduling::free_resources(node));
            auto all = node.node->allocatable.value_or(scheduling::Resources{});
            all[std::string{volumes}] = own[std::string{volumes}] =
                std::min(attached.free_slots(node), unlimited);
            for (const auto& [name, amount] : all) {
                largest_[name] = std::max(largest_[name], amount);
            }
        }
        for (const auto& own : free) {
            auto& shares = free_.emplace_back();
            for (const auto& [name, most] : largest_) {
                shares.push_back(static_cast<double>(scheduling::amount_of(own, name)) /
                                 static_cast<double>(std::max<std::int64_t>(most, 1)));
            }
        }
    }

    /// From now on the pod may be on any node that accepts it. A VM that is shut down only frees
    /// capacity, because its restart is a workload of its own.
    void displace(const Workload& one) {
        const bool ends = one.role == Role::vm && !one.migrates() && !one.origin;
        const auto weight = ends ? 0 : std::ranges::max(shares_of(*one.next));
        displaced_[one.fits] += weight;
        lost_capacity_ += weight;
        if (one.home != no_node) {
            auto shares = shares_of(*one.pod);
            // Its volumes may not have counted against the node's limit.
            shares[static_cast<std::size_t>(
                std::distance(largest_.begin(), largest_.find(volumes)))] = 0;
            std::ranges::transform(free_[one.home], shares, free_[one.home].begin(), std::plus{});
        }
    }

    [[nodiscard]] Conflicts conflicts_of(std::size_t index) const {
        const auto& pod = *all_[index].next;
        std::set<std::pair<std::string_view, std::size_t>> found;
        const auto add = [this, &found, index](std::string_view topology,
                                               const scheduling::Pod* other) {
            // A VM's source pod runs until the migration ends, but its node is cordoned.
            if (owners_.at(other) != index ||
                (all_[index].migrates() && topology != migration::hostname_label)) {
                found.emplace(topology, owners_.at(other));
            }
        };
        for (const auto& term : pod.anti_affinity) {
            for (const auto* other : start_.pods().pods_for(term, pod)) {
                if (model_.selects(term, pod, *other->pod)) {
                    add(term.topology, other->pod);
                }
            }
        }
        for (const auto& [owner, term] : start_.pods().terms_against(pod)) {
            if (model_.selects(*term, *owner->pod, pod)) {
                add(term->topology, owner->pod);
            }
        }
        for (const auto& own : pod.ports) {
            for (const auto other : with_ports_) {
                if (other != index && std::ranges::count(all_[other].next->ports, own.port,
                                                         &scheduling::HostPort::port) > 0) {
                    found.emplace("", other);
                }
            }
        }
        Conflicts out;
        for (const auto& each : found) {
            ++out[std::string{each.first}];
        }
        return out;
    }

    /// Whether the pod can stay pending until its node is uncordoned. That holds if no node can
    /// have two pods of its budget, and the budget can spare one for each node of a step.
    [[nodiscard]] bool can_wait(std::size_t index, std::int64_t spare, std::int64_t pods) const {
        const auto accepts = [&fits = *all_[index].fits](std::size_t node) {
            return std::min(fits[0][node], fits[1][node]) != Fit::no;
        };
        std::ptrdiff_t in_all = 0;
        std::ptrdiff_t in_one_step = 0;
        for (const auto& step : steps_) {
            const auto count = std::ranges::count_if(step, accepts);
            in_all += count;
            in_one_step = std::max(in_one_step, count);
        }
        const auto repels_all = [pods](const auto& each) {
            return std::cmp_greater_equal(each.second, pods - 1);
        };
        const auto& pod = *all_[index].next;
        const auto spreads_all = [&pod, pods, in_all](const scheduling::SpreadConstraint& each) {
            return each.topology == migration::hostname_label && each.max_skew == 1 &&
                   pods <= in_all && each.pods && scheduling::matches(*each.pods, pod.labels);
        };
        return !has_pending_pods_ && spare >= std::max(in_one_step, most_in_one_step(index)) &&
               (in_all == 1 || std::ranges::any_of(pod.spread, spreads_all) ||
                std::ranges::any_of(conflicts_of(index), repels_all));
    }

    /// Of the pods with the same budget, where they run now.
    [[nodiscard]] std::ptrdiff_t most_in_one_step(std::size_t index) const {
        return std::ranges::max(by_step_.at(all_[index].budgets[0]) | std::views::values);
    }

    /// A pod that is not a VM blocks only through its budget: if the budget cannot do without all
    /// the pods that are evicted.
    void form_cohorts() {
        const auto& budgets = model_.objects().scheduling->budgets;
        std::vector<std::int64_t> evicted(budgets.size());
        std::vector<std::int64_t> lost(budgets.size());
        for (const auto& one : all_) {
            if (!one.budgets.empty() && !one.origin && first_step(one) < steps_.size()) {
                ++evicted[one.budgets[0]];
                ++by_step_[one.budgets[0]][first_step(one)];
                lost[one.budgets[0]] += one.role == Role::rescheduled ? 0 : 1;
            }
        }
        for (std::size_t i = 0; i < all_.size(); ++i) {
            const auto& one = all_[i];
            if (first_step(one) == steps_.size()) {
                continue;
            }
            if (one.migrates() && one.obstacles.empty() && one.home != no_node) {
                join_cohort(i, steps_[0].size() > 1 && scheduling::tolerates_cordon(*one.next));
            } else if (one.role == Role::rescheduled && !one.budgets.empty() &&
                       !cluster::is_osd(one.pod->labels) &&
                       (one.object == nullptr || !one.object->pending)) {
                const auto budget = one.budgets[0];
                if (const auto allowed = budgets[budget].allowed.value_or(0);
                    allowed < evicted[budget] &&
                    !can_wait(i, allowed - lost[budget], evicted[budget])) {
                    join_cohort(i, allowed <= lost[budget]);
                }
            }
        }
    }

    void join_cohort(std::size_t index, bool unbounded) {
        const auto& one = all_[index];
        const auto shares = shares_of(*one.next);
        const auto weight = std::ranges::max(shares);
        std::vector<int> sizes(shares.size());  // within a factor of two
        std::ranges::transform(shares, sizes.begin(), [](double share) {
            return share <= 0 ? -1
                              : static_cast<int>(std::bit_width(
                                    static_cast<unsigned>(std::min(share, 1.0) * 32)));
        });
        auto limit = neighbours_.of(index);
        limit.unbounded = limit.unbounded || unbounded;
        auto conflicts = conflicts_of(index);
        for (const auto& [topology, domains] : limit.closed_domains) {
            conflicts[topology] += domains;
        }
        Cohort first{.fits = one.fits,
                     .conflicts = std::move(conflicts),
                     .limit = std::move(limit),
                     .requests = shares,
                     .least_weight = weight,
                     .members = {}};
        auto& cohort =
            cohorts_.try_emplace({first.fits, first.conflicts, first.limit, sizes}, first)
                .first->second;
        std::ranges::transform(cohort.requests, shares, cohort.requests.begin(), std::ranges::max);
        cohort.least_weight = std::min(cohort.least_weight, weight);
        cohort.members.push_back(index);
    }

    [[nodiscard]] bool is_within(const NeighbourLimit& limit, std::size_t node) const {
        const auto& labels = start_.nodes()[node].node->labels;
        return (limit.nodes.empty() || limit.nodes[node]) &&
               std::ranges::all_of(limit.keys,
                                   [&labels](const auto& key) { return labels.contains(key); });
    }

    [[nodiscard]] bool has_surge_node(const std::vector<std::size_t>& step,
                                      std::size_t node) const {
        return std::cmp_less(std::ranges::find(step, node) - step.begin(),
                             model_.procedure().surge);
    }

    void measure(Cohort& cohort, std::size_t node, std::size_t step) const {
        const bool is_closed = step_of_[node] == step && !has_surge_node(steps_[step], node);
        const auto fit =
            is_closed ? Fit::no : cohort.fits->at(step_of_[node] <= step ? 1 : 0)[node];
        double least = fit == Fit::can && is_within(cohort.limit, node) ? 1 : -1;
        for (std::size_t i = 0; least >= 0 && i < cohort.requests.size(); ++i) {
            if (cohort.requests[i] > 0) {
                least = std::min(least, free_[node][i] - cohort.requests[i]);
            }
        }
        cohort.fit[node] = fit;
        cohort.has_failing_node = cohort.has_failing_node || fit == Fit::fails;
        cohort.slack[node] = least;
    }

    /// Only the nodes of this step and of the one before have changed.
    void advance(Cohort& cohort, std::size_t step) const {
        if (step == 0) {
            cohort.fit.resize(free_.size());
            cohort.slack.resize(free_.size());
            for (std::size_t node = 0; node < free_.size(); ++node) {
                measure(cohort, node, step);
            }
            return;
        }
        for (const auto each : {step - 1, step}) {
            for (const auto node : steps_[each]) {
                measure(cohort, node, step);
            }
        }
    }

    /// The most slack, and the most nodes with capacity, that so many pods can close.
    [[nodiscard]] std::pair<double, std::ptrdiff_t> closed_by(const Cohort& cohort,
                                                              std::string_view key,
                                                              std::size_t pods) const {
        const auto& topology = start_.topologies().of(key);
        // A node without the label is a domain of its own.
        std::vector<double> weights(topology.nodes.size() + topology.nodes[0].size());
        std::vector<std::ptrdiff_t> counts(weights.size());
        auto spare = topology.nodes.size();
        for (std::size_t node = 0; node < cohort.slack.size(); ++node) {
            if (cohort.slack[node] >= 0) {
                const auto domain =
                    topology.domain_of[node] == 0 ? spare++ : topology.domain_of[node];
                weights[domain] += cohort.slack[node];
                ++counts[domain];
            }
        }
        return {sum_of_largest(std::move(weights), pods), sum_of_largest(std::move(counts), pods)};
    }

    /// A drained node takes at most a slack of 1 away, so a wide margin lasts for many steps.
    [[nodiscard]] bool has_certain_target(Cohort& cohort) const {
        if (drained_nodes_ < cohort.safe_nodes && lost_capacity_ < cohort.safe_capacity) {
            return true;
        }
        std::ptrdiff_t open = 0;
        double capacity = 0;
        for (const auto slack : cohort.slack) {
            open += slack >= 0 ? 1 : 0;
            capacity += std::max(slack, 0.0);
        }
        for (const auto& [topology, pods] : cohort.conflicts) {
            const auto [weight, nodes] = closed_by(cohort, topology, pods);
            capacity -= weight;
            open -= nodes;
        }
        double rivals = -cohort.least_weight;
        for (const auto& [fits, weight] : displaced_) {
            rivals += share_a_node(*fits, *cohort.fits) ? weight : 0;
        }
        cohort.safe_nodes = drained_nodes_ + open;
        cohort.safe_capacity = lost_capacity_ + capacity - rivals;
        return open > 0 && rivals <= capacity;
    }

    template <class Number>
    static Number sum_of_largest(std::vector<Number> all, std::size_t count) {
        const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), count));
        std::ranges::partial_sort(all, end, std::greater{});
        return std::accumulate(all.begin(), end, Number{});
    }

    void check(Cohort& cohort, std::size_t step) {
        const bool may_have_come = std::ranges::any_of(steps_[step], [&cohort](std::size_t node) {
            return (*cohort.fits)[0][node] <= Fit::unknown;
        });
        const auto& members = cohort.members;
        const auto now = std::ranges::equal_range(
            members, step, {}, [this](std::size_t each) { return first_step(all_[each]); });
        const auto begin =
            may_have_come ? 0 : static_cast<std::size_t>(now.begin() - members.begin());
        const auto end = static_cast<std::size_t>(now.end() - members.begin());
        if (begin == end) {
            return;
        }
        const auto report = [this, &members, begin, end](std::size_t& done, auto& names) {
            for (auto i = std::max(begin, done); i < end; ++i) {
                names.insert(all_[members[i]].name);
            }
            done = begin <= done ? end : done;
        };
        if (cohort.at_risk < end &&
            (cohort.limit.unbounded || std::ranges::count(cohort.fit, Fit::unknown) > 0 ||
             !has_certain_target(cohort))) {
            report(cohort.at_risk, at_risk_);
        }
        if (cohort.has_failing_node && std::ranges::count(cohort.fit, Fit::fails) > 0) {
            report(cohort.may_fail, may_fail_);
            for (std::size_t node = 0; node < cohort.fit.size(); ++node) {
                fails_on_[node] = fails_on_[node] || cohort.fit[node] == Fit::fails;
            }
        }
    }

    const Model& model_;
    const std::vector<Workload>& all_;
    const Steps& steps_;
    State start_;
    std::vector<std::size_t> step_of_;  ///< by node; the number of steps if it is not drained
    PodOwners owners_;
    NeighbourLimits neighbours_{start_, steps_, owners_};
    std::vector<std::size_t> with_ports_;
    scheduling::Resources largest_;
    std::vector<Shares> free_;                 ///< by node, without the displaced pods
    std::map<const Fits*, double> displaced_;  ///< their weight
    std::ptrdiff_t drained_nodes_ = 0;
    double lost_capacity_ = 0;  ///< 1 for each drained node, and the weight of the displaced pods
    std::map<std::tuple<const Fits*, Conflicts, NeighbourLimit, std::vector<int>>, Cohort> cohorts_;
    std::map<std::size_t, std::map<std::size_t, std::ptrdiff_t>> by_step_;  ///< pods of each budget
    /// They may take the capacity that an uncordon returns.
    bool has_pending_pods_ = std::ranges::any_of(all_, [](const Workload& one) {
        return one.home == no_node && one.role == Role::rescheduled;
    });
    std::set<std::string> at_risk_;
    std::set<std::string> may_fail_;
    std::vector<bool> fails_on_ = std::vector<bool>(model_.node_count());
};

}  // namespace

std::string other_choice_text(const std::vector<std::string>& names) {
    return "the drain may block if the scheduler picks other targets or pods are evicted in "
           "another order; at risk: " +
           cluster::first_names(names, 3);
}

std::vector<Warning> other_choices(const Model& model, const Steps& steps) {
    return ChoiceBound(model, steps).warnings();
}

}  // namespace scout::rehearsal
