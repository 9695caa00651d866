// SPDX-License-Identifier: Apache-2.0
// The default score plugins of kube-scheduler 1.36, with their weights. ImageLocality is left out.
#include <algorithm>
#include <cmath>
#include <map>
#include <string_view>
#include <utility>

#include "rehearsal/state.h"

namespace scout::rehearsal {
namespace {

using Scores = std::vector<double>;  ///< by candidate; empty if the plugin does not apply
using ByDomain = std::map<std::string_view, std::map<std::string_view, double>>;
constexpr double top_score = 100;

/// The share of the node's resource that is requested with `more`.
double share(const scheduling::PlacedNode& node, std::string_view resource, std::int64_t more) {
    const auto& allocatable = node.node->allocatable;
    const auto all = allocatable ? scheduling::amount_of(*allocatable, resource) : 0;
    const auto used = static_cast<double>(scheduling::amount_of(node.use.requested, resource));
    return all <= 0 ? 1
                    : std::min((used + static_cast<double>(more)) / static_cast<double>(all), 1.0);
}

/// NodeResourcesFit with LeastAllocated, and NodeResourcesBalancedAllocation.
double resource_score(const scheduling::PlacedNode& node, std::int64_t cpu, std::int64_t memory) {
    const auto balance = [](double a, double b) {
        return std::floor((1 - (std::abs(a - b) / 2)) * top_score);
    };
    const auto of_cpu = share(node, "cpu", cpu);
    const auto of_memory = share(node, "memory", memory);
    const auto gain =
        balance(of_cpu, of_memory) - balance(share(node, "cpu", 0), share(node, "memory", 0));
    const auto unused =
        std::floor((1 - of_cpu) * top_score) + std::floor((1 - of_memory) * top_score);
    return std::floor(unused / 2) + std::floor(((top_score / 2) + gain) / 2);
}

/// TaintToleration: taints with PreferNoSchedule that the pod does not tolerate.
double soft_taints(const scheduling::Pod& pod, const scheduling::Node& node) {
    return static_cast<double>(std::ranges::count_if(node.taints, [&pod](const auto& taint) {
        return taint.effect == "PreferNoSchedule" &&
               std::ranges::none_of(pod.tolerations, [&taint](const auto& each) {
                   return (each.effect.empty() || each.effect == taint.effect) &&
                          (each.key.empty() || each.key == taint.key) &&
                          (each.op == "Exists" || each.value == taint.value);
               });
    }));
}

double preferred_by_labels(const Workload& one, const scheduling::Node& node) {
    double sum = 0;
    if (one.preferences != nullptr) {
        for (const auto& [weight, term] : one.preferences->nodes) {
            sum +=
                migration::matches(term, node.labels, node.name) ? static_cast<double>(weight) : 0;
        }
    }
    return sum;
}

void add_to_domain(ByDomain& sums, const scheduling::Node& node, std::string_view topology,
                   double weight) {
    if (const auto value = node.labels.find(topology)) {
        sums[topology][*value] += weight;
    }
}

void add_selected(const State& state, const scheduling::Pod& pod, const scheduling::PodTerm& term,
                  std::string_view topology, double weight, ByDomain& sums) {
    for (const auto& [other, node] : state.pods().pods_for(term)) {
        if (!node->labels.empty() && state.model().selects(term, pod, *other)) {
            add_to_domain(sums, *node, topology, weight);
        }
    }
}

/// InterPodAffinity: the pod's preferences, and those of running pods.
ByDomain affinity_weights(const State& state, const Workload& one) {
    ByDomain sums;
    if (one.preferences != nullptr) {
        for (const auto& [weight, term] : one.preferences->pods) {
            add_selected(state, *one.next, term, term.topology, static_cast<double>(weight), sums);
        }
    }
    for (const auto index : state.attracting()) {
        const auto& other = state.model().workloads()[index];
        const auto at = state.node_of(index);
        const auto add = [&state, &one, &other, &sums, at](const scheduling::PodTerm& term,
                                                           std::int64_t weight) {
            if (at != no_node && state.model().selects(term, *other.next, *one.next)) {
                add_to_domain(sums, *state.nodes()[at].node, term.topology,
                              static_cast<double>(weight));
            }
        };
        for (const auto& term : other.next->affinity) {
            add(term, 1);
        }
        if (other.preferences != nullptr) {
            for (const auto& [weight, term] : other.preferences->pods) {
                add(term, weight);
            }
        }
    }
    return sums;
}

double in_domains(const ByDomain& sums, const scheduling::Node& node) {
    double sum = 0;
    for (const auto& [topology, values] : sums) {
        const auto value = node.labels.find(topology);
        const auto found = value ? values.find(*value) : values.end();
        sum += found == values.end() ? 0 : found->second;
    }
    return sum;
}

/// The pod's constraints with ScheduleAnyway, or the system defaults for the pods of a ReplicaSet.
std::vector<scheduling::SpreadConstraint> soft_spread(const Workload& one) {
    auto out = one.preferences == nullptr ? std::vector<scheduling::SpreadConstraint>{}
                                          : one.preferences->spread;
    if (out.empty() && one.next->spread.empty() && one.object != nullptr &&
        one.object->controller == "ReplicaSet") {
        const scheduling::LabelSelector replicas{.labels = one.next->labels, .expressions = {}};
        for (const auto& [topology, skew] : {std::pair{"kubernetes.io/hostname", 3},
                                             std::pair{"topology.kubernetes.io/zone", 5}}) {
            auto& constraint = out.emplace_back();
            constraint.max_skew = skew;
            constraint.topology = topology;
            constraint.pods = replicas;
        }
    }
    return out;
}

/// PodTopologySpread, before it is normalized. Lower is better.
Scores crowding(const State& state, const Workload& one, const std::vector<Candidate>& candidates) {
    Scores out;
    for (const auto& constraint : soft_spread(one)) {
        out.resize(candidates.size());
        scheduling::PodTerm term;
        term.pods = constraint.pods;
        ByDomain counts;
        add_selected(state, *one.next, term, constraint.topology, 1, counts);
        std::vector<std::optional<std::string_view>> domains(candidates.size());
        std::ranges::transform(
            candidates, domains.begin(), [&state, &constraint](const auto& each) {
                return state.nodes()[each.node].node->labels.find(constraint.topology);
            });
        auto sorted = domains;
        std::ranges::sort(sorted);
        const auto distinct = std::ranges::unique(sorted).begin() - sorted.begin();
        const auto weight = std::log(static_cast<double>(distinct + 2));
        for (std::size_t i = 0; i < out.size(); ++i) {
            const auto pods = in_domains(counts, *state.nodes()[candidates[i].node].node);
            out[i] +=
                domains[i] ? (pods * weight) + static_cast<double>(constraint.max_skew - 1) : 0;
        }
    }
    return out;
}

/// Adds `weight` times the scores, scaled so that the highest is 100. With `from_least` the lowest
/// becomes 0. A constant offset does not change the order, so a negative weight reverses a plugin.
void add_normalized(const Scores& scores, double weight, bool from_least, Scores& total) {
    if (scores.empty()) {
        return;
    }
    const auto [least, most] = std::ranges::minmax(scores);
    const auto base = from_least ? least : 0;
    for (std::size_t i = 0; most > base && i < scores.size(); ++i) {
        total[i] += weight * std::floor(top_score * (scores[i] - base) / (most - base));
    }
}

}  // namespace

Candidate best_scored(const State& state, std::size_t workload,
                      const std::vector<Candidate>& candidates) {
    const auto& one = state.model().workloads()[workload];
    const auto cpu = scheduling::amount_of(one.next->requests, "cpu");
    const auto memory = scheduling::amount_of(one.next->requests, "memory");
    const auto weights = affinity_weights(state, one);
    Scores total(candidates.size());
    Scores taints(candidates.size());
    Scores labels(candidates.size());
    Scores neighbours(candidates.size());
    for (std::size_t i = 0; i < candidates.size(); ++i) {
        const auto& node = state.nodes()[candidates[i].node];
        total[i] = resource_score(node, cpu, memory);
        taints[i] = soft_taints(*one.next, *node.node);
        labels[i] = preferred_by_labels(one, *node.node);
        neighbours[i] = in_domains(weights, *node.node);
    }
    add_normalized(taints, -3, false, total);
    add_normalized(labels, 2, false, total);
    add_normalized(neighbours, 2, true, total);
    add_normalized(crowding(state, one, candidates), -2, false, total);
    std::size_t best = 0;
    for (std::size_t i = 1; i < candidates.size(); ++i) {
        if (std::pair{-total[i], candidates[i].fit} <
            std::pair{-total[best], candidates[best].fit}) {
            best = i;
        }
    }
    return candidates.empty() ? Candidate{} : candidates[best];
}

}  // namespace scout::rehearsal
