// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/scores.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "cluster/model/node_state.h"

namespace scout::rehearsal {
namespace {

using Scores = std::vector<double>;  ///< by candidate; empty if the plugin does not apply
constexpr double top_score = 100;
// Minor versions of Kubernetes in which NodeResourcesBalancedAllocation changed.
constexpr int skips_best_effort_since = 33;
constexpr int scores_balance_change_since = 36;

/// The share of the node's resource that is requested with `more`.
double share(const Load& load, std::int64_t more) {
    const auto used = static_cast<double>(load.requested) + static_cast<double>(more);
    return load.allocatable <= 0 ? 1 : std::min(used / static_cast<double>(load.allocatable), 1.0);
}

/// LeastAllocated for one resource. Only this plugin counts the default requests.
double unused_score(const Load& load) {
    const auto all = static_cast<double>(load.allocatable);
    const auto unused = all - static_cast<double>(load.requested) -
                        static_cast<double>(load.added) - static_cast<double>(load.defaults);
    return all <= 0 || unused <= 0 ? 0 : std::floor(unused * top_score / all);
}

/// NodeResourcesBalancedAllocation
double balance_score(const Load& cpu, const Load& memory, int minor) {
    if (minor >= skips_best_effort_since && cpu.added == 0 && memory.added == 0) {
        return 0;
    }
    const auto balance = [](double a, double b) {
        return std::floor((1 - (std::abs(a - b) / 2)) * top_score);
    };
    const auto with_pod = balance(share(cpu, cpu.added), share(memory, memory.added));
    if (minor < scores_balance_change_since) {
        return with_pod;
    }
    const auto gain = with_pod - balance(share(cpu, 0), share(memory, 0));
    return (top_score / 2) + std::floor(((top_score / 2) + gain) / 2);
}

void add_to_domain(auto& sums, const scheduling::Node& node, std::string_view topology,
                   double weight) {
    if (const auto value = node.labels.find(topology)) {
        sums[topology][*value] += weight;
    }
}

double in_domains(const auto& sums, const scheduling::Node& node) {
    double sum = 0;
    for (const auto& [topology, values] : sums) {
        const auto value = node.labels.find(topology);
        const auto found = value ? values.find(*value) : values.end();
        sum += found == values.end() ? 0 : found->second;
    }
    return sum;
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

int scheduler_minor(const cluster::SchedulingObjects& objects) {
    int newest = 0;
    for (const auto& room : objects.rooms) {
        newest = std::max(newest, room.kubelet_minor);
    }
    return newest == 0 ? scores_balance_change_since : newest;
}

double resource_score(const Load& cpu, const Load& memory, int minor) {
    const auto score = std::floor((unused_score(cpu) + unused_score(memory)) / 2) +
                       balance_score(cpu, memory, minor);
    return std::clamp(score, 0.0, 2 * top_score);
}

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

Scorer::Scorer(const State& state, std::size_t workload)
    : state_(state), workload_(state.model().workloads()[workload]) {
    const auto& pod = *workload_.next;
    if (workload_.preferences != nullptr) {
        for (const auto& [weight, term] : workload_.preferences->pods) {
            for (const auto* host : hosts_of(term)) {
                add_to_domain(affinity_, *host, term.topology, static_cast<double>(weight));
            }
        }
        for (const auto& constraint : workload_.preferences->spread) {
            add_spread(hosts_of({.pods = constraint.pods}), constraint.topology,
                       constraint.max_skew);
        }
    }
    for (const auto& [owner, term, weight] : state.attractions(pod)) {
        const auto at = state.node_of(owner);
        if (at != no_node &&
            state.model().selects(*term, *state.model().workloads()[owner].next, pod)) {
            add_to_domain(affinity_, *state.nodes()[at].node, term->topology,
                          static_cast<double>(weight));
        }
    }
    // The system defaults for the pods of a ReplicaSet.
    if (spread_.empty() && pod.spread.empty() && workload_.object != nullptr &&
        workload_.object->controller == "ReplicaSet") {
        const auto replicas =
            hosts_of({.pods = scheduling::LabelSelector{.labels = cluster::plain_labels(pod.labels),
                                                        .expressions = {}}});
        add_spread(replicas, "kubernetes.io/hostname", 3);
        add_spread(replicas, "topology.kubernetes.io/zone", 5);
    }
}

Scorer::Nodes Scorer::hosts_of(const scheduling::PodTerm& term) const {
    const auto& pod = *workload_.next;
    Nodes out;
    for (const auto* other : state_.pods().pods_for(term, pod)) {
        if (other->node != nullptr && state_.model().selects(term, pod, *other->pod)) {
            out.push_back(other->node);
        }
    }
    return out;
}

void Scorer::add_spread(const Nodes& hosts, std::string_view topology, std::int64_t max_skew) {
    spread_.push_back({.topology = topology, .max_skew = max_skew, .counts = {}});
    for (const auto* host : hosts) {
        add_to_domain(spread_.back().counts, *host, topology, 1);
    }
}

void Scorer::add_domains(std::vector<scheduling::Domain>& out) const {
    const auto add = [&out](const ByDomain& sums) {
        for (const auto& [key, values] : sums) {
            for (const auto& each : values) {
                out.push_back({.key = key, .value = each.first});
            }
        }
    };
    add(affinity_);
    for (const auto& each : spread_) {
        add(each.counts);
        out.push_back({.key = each.topology, .value = std::nullopt});
    }
}

/// PodTopologySpread, before it is normalized. Lower is better.
Scores Scorer::crowding(const std::vector<Candidate>& candidates,
                        const CountDomains& count_domains) const {
    Scores out(spread_.empty() ? 0 : candidates.size());
    for (const auto& [topology, max_skew, counts] : spread_) {
        const auto weight =
            counts.empty() ? 0 : std::log(static_cast<double>(count_domains(topology) + 2));
        for (std::size_t i = 0; i < out.size(); ++i) {
            const auto& node = *state_.nodes()[candidates[i].node].node;
            if (node.labels.contains(topology)) {
                out[i] += (in_domains(counts, node) * weight) + static_cast<double>(max_skew - 1);
            }
        }
    }
    return out;
}

Candidate Scorer::best(const std::vector<Candidate>& candidates,
                       const std::vector<std::int16_t>& resource_scores,
                       const CountDomains& count_domains) const {
    Scores total(candidates.size());
    Scores taints(candidates.size());
    Scores labels(candidates.size());
    Scores neighbours(candidates.size());
    for (std::size_t i = 0; i < candidates.size(); ++i) {
        const auto& node = *state_.nodes()[candidates[i].node].node;
        total[i] = resource_scores[candidates[i].node];
        taints[i] = soft_taints(*workload_.next, node);
        labels[i] = preferred_by_labels(workload_, node);
        neighbours[i] = in_domains(affinity_, node);
    }
    add_normalized(taints, -3, false, total);
    add_normalized(labels, 2, false, total);
    add_normalized(neighbours, 2, true, total);
    add_normalized(crowding(candidates, count_domains), -2, false, total);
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
