// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/topologies.h"

#include <algorithm>

#include "migration/scheduler/node_filters.h"

namespace scout::migration::scheduling {
namespace {

bool is_eligible(const Pod& pod, const SpreadConstraint& constraint, const Node& node) {
    const auto has_key = [&node](const auto& each) { return node.labels.contains(each.topology); };
    return std::ranges::all_of(pod.spread, has_key) &&
           (!constraint.honors_affinity || meets_affinity(pod, node)) &&
           (!constraint.honors_taints || tolerates_all(pod, node));
}

/// Compares everything that is_eligible() reads, and the constraints' own keys.
bool has_same_nodes(const Pod& a, const SpreadConstraint& of_a, const Pod& b,
                    const SpreadConstraint& of_b) {
    constexpr auto key = &SpreadConstraint::topology;
    return of_a.honors_affinity == of_b.honors_affinity &&
           of_a.honors_taints == of_b.honors_taints &&
           (!of_a.honors_affinity ||
            (a.node_selector == b.node_selector && a.node_terms == b.node_terms)) &&
           (!of_a.honors_taints || a.tolerations == b.tolerations) &&
           of_a.topology == of_b.topology && std::ranges::equal(a.spread, b.spread, {}, key, key);
}

}  // namespace

std::optional<std::size_t> Topology::find(std::optional<std::string_view> value) const {
    if (!value) {
        return 0;
    }
    const auto found = by_value.find(*value);
    return found == by_value.end() ? std::nullopt : std::optional{found->second};
}

const Topology& Topologies::of(std::string_view key) const {
    if (const auto found = by_key_.find(key); found != by_key_.end()) {
        return found->second;
    }
    auto& out = by_key_[std::string{key}];
    out.nodes.resize(1);
    out.domain_of.reserve(nodes_.size());
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        const auto value = nodes_[i].node->labels.find(key);
        const auto domain =
            value ? out.by_value.try_emplace(*value, out.nodes.size()).first->second : 0;
        (domain == out.nodes.size() ? out.nodes.emplace_back() : out.nodes[domain]).push_back(i);
        out.domain_of.push_back(domain);
    }
    return out;
}

const std::vector<std::size_t>& Topologies::nodes_in(const Domain& domain) const {
    static const std::vector<std::size_t> none;
    const auto& topology = of(domain.key);
    const auto found = topology.find(domain.value);
    return found ? topology.nodes[*found] : none;
}

const EligibleNodes& Topologies::eligible(const Pod& pod,
                                          const SpreadConstraint& constraint) const {
    constexpr std::size_t max_entries = 256;
    const auto found =
        std::ranges::find_if(eligible_, [&pod, &constraint](const Eligibility& each) {
            return has_same_nodes(each.pod, each.constraint, pod, constraint);
        });
    if (found != eligible_.end()) {
        eligible_.splice(eligible_.begin(), eligible_, found);
        return found->nodes;
    }
    if (eligible_.size() == max_entries) {
        eligible_.pop_back();
    }
    auto& entry = eligible_.emplace_front();
    entry.pod = pod;
    entry.constraint = constraint;
    entry.in_domain.resize(of(constraint.topology).nodes.size());
    entry.nodes.contains.resize(nodes_.size());
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        update(entry, i);
    }
    return entry.nodes;
}

void Topologies::update(Eligibility& entry, std::size_t node) const {
    const bool now = is_eligible(entry.pod, entry.constraint, *nodes_[node].node);
    if (now == entry.nodes.contains[node]) {
        return;
    }
    entry.nodes.contains[node] = now;
    auto& count = entry.in_domain[of(entry.constraint.topology).domain_of[node]];
    if (now) {
        entry.nodes.domains += ++count == 1 ? 1U : 0U;
    } else {
        entry.nodes.domains -= --count == 0 ? 1U : 0U;
    }
}

void Topologies::update(std::size_t node) {
    const auto has_moved = [this, node](const auto& each) {
        const auto& [key, topology] = each;
        return topology.find(nodes_[node].node->labels.find(key)) != topology.domain_of[node];
    };
    if (std::erase_if(by_key_, has_moved) > 0) {
        eligible_.clear();
    }
    for (auto& entry : eligible_) {
        update(entry, node);
    }
}

}  // namespace scout::migration::scheduling
