// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/topology_spread.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace scout::migration::scheduling {
namespace {

/// An empty selector counts no pod in the scheduler, though it matches the pod itself.
std::map<std::string_view, std::int64_t> count_matching(const PodIndex& pods, const Pod& pod,
                                                        const LabelSelector& selector,
                                                        std::string_view topology,
                                                        const EligibleNodes& eligible) {
    std::map<std::string_view, std::int64_t> counts;
    if (selector.empty()) {
        return counts;
    }
    for (const auto* each : pods.pods_for(selector, pod.space)) {
        const auto& other = *each->pod;
        if (each->node != nullptr && eligible.contains[each->node_index] && !other.deleting &&
            other.space == pod.space && matches(selector, other.labels) && !pod.replaces(other)) {
            ++counts[each->node->labels.find(topology).value_or("")];
        }
    }
    return counts;
}

}  // namespace

LabelSelector selector_of(const SpreadConstraint& constraint, const Pod& pod) {
    auto selector = constraint.pods.value_or(LabelSelector{});
    for (const auto& key : constraint.label_keys) {
        if (const auto found = pod.labels.find(key)) {
            selector.expressions.push_back(
                {.key = key, .op = "In", .values = {std::string{*found}}});
        }
    }
    return selector;
}

TopologySpread::TopologySpread(const Topologies& topologies, const PodIndex& pods, const Pod& pod) {
    for (const auto& constraint : pod.spread) {
        auto& domains = domains_.emplace_back();
        domains.constraint = &constraint;
        const auto selector = selector_of(constraint, pod);
        if (const auto fault = fault_of(selector)) {
            leave_open(open_, "a topology spread constraint cannot be read: " + *fault,
                       {"topologySpreadConstraints"});
        }
        const auto& eligible = topologies.eligible(pod, constraint);
        if (constraint.pods) {
            domains.self = matches(selector, pod.labels) ? 1 : 0;
            domains.counts = count_matching(pods, pod, selector, constraint.topology, eligible);
        }
        if (domains.counts.size() == eligible.domains &&
            std::cmp_greater_equal(eligible.domains, constraint.min_domains)) {
            // Without a domain that counts nothing is too many.
            domains.least = std::numeric_limits<std::int32_t>::max();
            for (const auto& [value, count] : domains.counts) {
                domains.least = std::min(domains.least, count);
            }
        }
    }
}

void TopologySpread::add_shape(std::string& shape) const {
    for (const auto& domains : domains_) {
        add_to_shape(shape, domains.constraint->topology);
        shape += domains.is_too_many(0) ? 'y' : 'n';
    }
    shape += open_.empty() ? ';' : 'o';
}

void TopologySpread::add_marks(const Topologies& topologies, NodeMarks& marks) const {
    for (const auto& domains : domains_) {
        for (const auto& [value, count] : domains.counts) {
            if (!domains.is_too_many(count)) {
                continue;
            }
            for (const auto node : topologies.nodes_in({domains.constraint->topology, value})) {
                marks[node] |= mark::skewed;
            }
        }
    }
}

void TopologySpread::add_domains(std::vector<Domain>& out) const {
    for (const auto& domains : domains_) {
        const auto& key = domains.constraint->topology;
        out.push_back({.key = key, .value = std::nullopt});
        for (const auto& [value, count] : domains.counts) {
            if (domains.is_too_many(count)) {
                out.push_back({.key = key, .value = value});
            }
        }
    }
}

void TopologySpread::judge(const Node& node, Findings& out) const {
    for (const auto& each : open_) {
        add(out, each);
    }
    for (const auto& domains : domains_) {
        const auto& constraint = *domains.constraint;
        const auto label = node.labels.find(constraint.topology);
        if (!label) {
            refuse(out, ReasonCode::topology_spread,
                   "the node has no label " + constraint.topology +
                       ", the key of a topology spread constraint",
                   {constraint.topology});
            continue;
        }
        const auto found = domains.counts.find(*label);
        const auto there = found == domains.counts.end() ? 0 : found->second;
        if (domains.is_too_many(there)) {
            refuse(out, ReasonCode::topology_spread,
                   std::to_string(there) + " matching pods run in " +
                       pair_text(constraint.topology, *label) + " and " +
                       std::to_string(domains.least) +
                       " in the emptiest domain: one more would exceed maxSkew " +
                       std::to_string(constraint.max_skew),
                   {constraint.topology});
        }
    }
}

}  // namespace scout::migration::scheduling
