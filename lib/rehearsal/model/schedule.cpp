// SPDX-License-Identifier: Apache-2.0
// Most nodes differ for a pod only in their free resources. Such nodes form a group, and the
// filters and the other scores are evaluated only for the best node of each group.
#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include "rehearsal/model/pod_checks.h"
#include "rehearsal/model/scores.h"
#include "rehearsal/model/state.h"

namespace scout::rehearsal {
namespace {

struct NodeGroups {
    std::vector<std::uint32_t> group_of;  ///< by node
    std::uint32_t count = 0;

    /// Moves the nodes into new groups, one for each group that they came from.
    void split_off(const std::vector<std::size_t>& nodes) {
        if (nodes.size() == 1) {
            group_of[nodes.front()] = count++;
            return;
        }
        std::vector<std::uint32_t> successor(nodes.empty() ? 0 : count);
        for (const auto node : nodes) {
            auto& group = group_of[node];
            if (group != Ranking::unique) {
                auto& next = successor[group];
                group = next = next == 0 ? count++ : next;
            }
        }
    }

    /// The first node with the highest score in each group, or no_node.
    [[nodiscard]] std::vector<std::size_t> best_nodes(const std::vector<std::int16_t>& scores) {
        std::vector<std::size_t> nodes(count, no_node);
        std::vector<std::int16_t> highest(count, Ranking::refused);
        for (std::size_t node = 0; node < scores.size(); ++node) {
            auto& group = group_of[node];
            if (scores[node] <= highest[group]) {
                continue;
            }
            if (group == Ranking::unique) {
                group = count++;
                nodes.push_back(node);
                highest.push_back(scores[node]);
            } else {
                nodes[group] = node;
                highest[group] = scores[node];
            }
        }
        return nodes;
    }
};

NodeGroups groups_by(const Ranking& ranking, std::vector<scheduling::Domain> domains,
                     const scheduling::Topologies& topologies) {
    std::ranges::sort(domains);
    domains.erase(std::unique(domains.begin(), domains.end()), domains.end());
    NodeGroups groups{.group_of = ranking.classes,
                      .count = static_cast<std::uint32_t>(ranking.class_keys.size()) + 1};
    for (const auto& domain : domains) {
        groups.split_off(topologies.nodes_in(domain));
    }
    return groups;
}

std::size_t count_domains_with(const scheduling::Topology& topology, const auto& passes) {
    std::size_t count = 0;
    if (const auto nodes = topology.domain_of.size(); topology.by_value.size() == nodes) {
        // Each node is a domain, as with host names.
        for (std::size_t node = 0; node < nodes; ++node) {
            count += passes(node) ? 1U : 0U;
        }
        return count;
    }
    for (const auto& nodes : topology.nodes) {
        count += std::ranges::any_of(nodes, passes) ? 1U : 0U;
    }
    return count;
}

/// A move of disks names its target. On a node that is still to be drained they are copied again.
Candidate disk_target(const State& state, std::size_t vm, Fit worst) {
    const auto all = state.candidates(vm);
    const auto& scores = state.ranking(vm).scores;
    const auto best = std::ranges::min_element(all, {}, [&state, &scores](const Candidate& each) {
        return std::tuple{each.fit, state.awaits_drain(each.node), -scores[each.node]};
    });
    return best == all.end() || best->fit > std::min(worst, Fit::unknown) ? Candidate{} : *best;
}

}  // namespace

Candidate schedule(const State& state, std::size_t workload, Fit worst) {
    if (state.model().workloads()[workload].disks != nullptr) {
        return disk_target(state, workload, worst);
    }
    const auto& ranking = state.ranking(workload);
    PodChecks checks(state, workload);
    const Scorer scorer(state, workload);
    std::vector<scheduling::Domain> domains;
    checks.add_domains(domains);
    scorer.add_domains(domains);
    auto groups = groups_by(ranking, std::move(domains), state.topologies());

    std::vector<Candidate> candidates;
    const auto best = groups.best_nodes(ranking.scores);
    std::vector<Fit> fits(best.size(), Fit::no);
    for (std::size_t group = 0; group < best.size(); ++group) {
        fits[group] = best[group] == no_node ? Fit::no : checks.fit_of_ranked(best[group]);
        if (fits[group] <= worst) {
            candidates.push_back({.node = best[group], .fit = fits[group]});
        }
    }
    std::ranges::sort(candidates, {}, &Candidate::node);

    const auto passes = [&ranking, &groups, &fits, worst](std::size_t node) {
        return ranking.scores[node] != Ranking::refused && fits[groups.group_of[node]] <= worst;
    };
    return scorer.best(candidates, ranking.scores, [&state, &passes](std::string_view key) {
        return count_domains_with(state.topologies().of(key), passes);
    });
}

}  // namespace scout::rehearsal
