// SPDX-License-Identifier: Apache-2.0
// A bound that holds for every legal placement. A pod's weight is its largest share of any
// resource. To keep a pod off a node, the displaced pods must fill the node's slack in one
// resource, which takes at least that much weight, or one of them must conflict with the pod. The
// pod is safe if their weight does not suffice for the nodes that conflicts cannot close.
#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/name_list.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/volumes.h"
#include "rehearsal/rolling_drain.h"
#include "rehearsal/state.h"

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
    bool unbounded = false;  ///< the bound does not cover its constraints
    Shares requests;
    double least_weight = 0;
    std::vector<std::size_t> members;
};

/// Where other pods go can close any number of nodes to such a pod.
bool depends_on_neighbours(const scheduling::Pod& pod) {
    return !pod.affinity.empty() || !pod.spread.empty();
}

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
        measure_nodes();
        form_cohorts();
    }

    [[nodiscard]] std::vector<Warning> warnings() {
        for (std::size_t step = 0; step < steps_.size(); ++step) {
            for (const auto& one : all_) {
                if (one.fits != nullptr && first_step(one) == step) {
                    displace(one);
                }
            }
            for (const auto& [key, cohort] : cohorts_) {
                check(cohort, step);
            }
        }
        std::vector<Warning> out;
        if (!at_risk_.empty()) {
            const std::vector<std::string> names(at_risk_.begin(), at_risk_.end());
            out.push_back({.code = "other-choice",
                           .subjects = names,
                           .text = "the drain may block if the scheduler picks other targets or "
                                   "pods are evicted in another order; at risk: " +
                                   cluster::first_names(names, 3)});
        }
        if (!may_fail_.empty()) {
            const std::vector<std::string> names(may_fail_.begin(), may_fail_.end());
            out.push_back(
                {.code = "may-fail",
                 .subjects = names,
                 .text = fmt::format(
                     "KubeVirt may migrate {} to a node where the migration fails: {}",
                     cluster::first_names(names, 3),
                     cluster::first_names({failing_nodes_.begin(), failing_nodes_.end()}, 3))});
        }
        return out;
    }

private:
    static constexpr std::string_view volumes = "attached volumes";

    [[nodiscard]] std::size_t first_step(const Workload& one) const {
        return one.home == no_node ? 0 : step_of_[one.home];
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
            auto& own = free.emplace_back(node.node->allocatable.value_or(scheduling::Resources{}));
            own[std::string{volumes}] = std::min(attached.free_slots(node), unlimited);
            for (auto& [name, amount] : own) {
                largest_[name] = std::max(largest_[name], amount);
                amount -= name == "pods" ? std::ssize(node.use.pods)
                                         : scheduling::amount_of(node.use.requested, name);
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

    /// From now on the pod may be on any node that accepts it. That includes a VM that was shut
    /// down, which may restart.
    void displace(const Workload& one) {
        displaced_[one.fits] += std::ranges::max(shares_of(*one.next));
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
            for (const auto& other : start_.pods().pods_for(term)) {
                if (model_.selects(term, pod, *other.pod)) {
                    add(term.topology, other.pod);
                }
            }
        }
        for (const auto& [owner, term] : start_.pods().terms_against(pod)) {
            if (model_.selects(*term, *owner.pod, pod)) {
                add(term->topology, owner.pod);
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

    /// A pod that is not a VM blocks only through its budget: if the budget cannot do without all
    /// the pods that are evicted.
    void form_cohorts() {
        const auto& budgets = model_.objects().scheduling->budgets;
        std::vector<std::int64_t> evicted(budgets.size());
        std::vector<std::int64_t> lost(budgets.size());
        for (const auto& one : all_) {
            if (!one.budgets.empty() && first_step(one) < steps_.size()) {
                ++evicted[one.budgets[0]];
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
            } else if (one.role == Role::rescheduled && !one.budgets.empty()) {
                const auto budget = one.budgets[0];
                if (const auto allowed = budgets[budget].allowed.value_or(0);
                    allowed < evicted[budget]) {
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
        Cohort first{.fits = one.fits,
                     .conflicts = conflicts_of(index),
                     .unbounded = unbounded || depends_on_neighbours(*one.next),
                     .requests = shares,
                     .least_weight = weight,
                     .members = {}};
        auto& cohort =
            cohorts_.try_emplace({first.fits, first.conflicts, first.unbounded, sizes}, first)
                .first->second;
        std::ranges::transform(cohort.requests, shares, cohort.requests.begin(), std::ranges::max);
        cohort.least_weight = std::min(cohort.least_weight, weight);
        cohort.members.push_back(index);
    }

    [[nodiscard]] Fit fit_in_step(const Cohort& cohort, std::size_t node, std::size_t step) const {
        return step_of_[node] == step ? Fit::no
                                      : cohort.fits->at(step_of_[node] < step ? 1 : 0)[node];
    }

    /// For each node that has capacity for the pod, the weight that it can take besides.
    [[nodiscard]] std::vector<std::pair<std::size_t, double>> slack(const Cohort& cohort,
                                                                    std::size_t step) const {
        std::vector<std::pair<std::size_t, double>> out;
        for (std::size_t node = 0; node < free_.size(); ++node) {
            double least = fit_in_step(cohort, node, step) == Fit::can ? 1 : -1;
            for (std::size_t i = 0; least >= 0 && i < cohort.requests.size(); ++i) {
                if (cohort.requests[i] > 0) {
                    least = std::min(least, free_[node][i] - cohort.requests[i]);
                }
            }
            if (least >= 0) {
                out.emplace_back(node, least);
            }
        }
        return out;
    }

    [[nodiscard]] bool has_certain_target(const Cohort& cohort, std::size_t step) {
        const auto nodes = slack(cohort, step);
        auto open = std::ssize(nodes);
        double capacity = 0;
        for (const auto& each : nodes) {
            capacity += each.second;
        }
        for (const auto& [topology, pods] : cohort.conflicts) {
            std::map<std::string_view, std::pair<double, std::ptrdiff_t>> domains;
            for (const auto& [at, weight] : nodes) {
                const auto& node = model_.cluster().nodes[at];
                auto& domain = domains[node.labels.find(topology).value_or(node.name)];
                domain = {domain.first + weight, domain.second + 1};
            }
            std::vector<double> weights;
            std::vector<std::ptrdiff_t> counts;
            weights.reserve(domains.size());
            counts.reserve(domains.size());
            for (const auto& each : domains) {
                weights.push_back(each.second.first);
                counts.push_back(each.second.second);
            }
            capacity -= sum_of_largest(std::move(weights), pods);
            open -= sum_of_largest(std::move(counts), pods);
        }
        double rivals = -cohort.least_weight;
        for (const auto& [fits, weight] : displaced_) {
            rivals += share_a_node(*fits, *cohort.fits) ? weight : 0;
        }
        return open > 0 && rivals <= capacity;
    }

    template <class Number>
    static Number sum_of_largest(std::vector<Number> all, std::size_t count) {
        std::ranges::sort(all, std::greater{});
        all.resize(std::min(all.size(), count));
        return std::accumulate(all.begin(), all.end(), Number{});
    }

    void check(const Cohort& cohort, std::size_t step) {
        const bool may_have_come = std::ranges::any_of(steps_[step], [&cohort](std::size_t node) {
            return (*cohort.fits)[0][node] <= Fit::unknown;
        });
        auto leaving = cohort.members;
        std::erase_if(leaving, [this, step, may_have_come](std::size_t each) {
            const auto first = first_step(all_[each]);
            return first > step || (first < step && !may_have_come);
        });
        if (leaving.empty()) {
            return;
        }
        bool fails = false;
        bool risky = cohort.unbounded || !has_certain_target(cohort, step);
        for (std::size_t node = 0; node < free_.size(); ++node) {
            const auto fit = fit_in_step(cohort, node, step);
            risky = risky || fit == Fit::unknown;
            if (fit == Fit::fails) {
                fails = true;
                failing_nodes_.insert(model_.node_name(node));
            }
        }
        for (const auto each : leaving) {
            if (risky) {
                at_risk_.insert(all_[each].name);
            }
            if (fails) {
                may_fail_.insert(all_[each].name);
            }
        }
    }

    const Model& model_;
    const std::vector<Workload>& all_;
    const Steps& steps_;
    State start_;
    std::vector<std::size_t> step_of_;  ///< by node; the number of steps if it is not drained
    std::map<const scheduling::Pod*, std::size_t> owners_;
    std::vector<std::size_t> with_ports_;
    scheduling::Resources largest_;
    std::vector<Shares> free_;                 ///< by node, without the displaced pods
    std::map<const Fits*, double> displaced_;  ///< their weight
    std::map<std::tuple<const Fits*, Conflicts, bool, std::vector<int>>, Cohort> cohorts_;
    std::set<std::string> at_risk_;
    std::set<std::string> may_fail_;
    std::set<std::string> failing_nodes_;
};

}  // namespace

std::vector<Warning> other_choices(const Model& model, const Steps& steps) {
    return ChoiceBound(model, steps).warnings();
}

}  // namespace scout::rehearsal
