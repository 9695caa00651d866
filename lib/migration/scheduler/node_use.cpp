// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/node_use.h"

#include <limits>
#include <string_view>
#include <unordered_map>

namespace scout::migration::scheduling {

std::int64_t amount_of(const Resources& resources, std::string_view name) {
    const auto found = resources.find(name);
    return found == resources.end() ? 0 : found->second;
}

void add(Resources& sum, const Resources& more) {
    constexpr auto most = std::numeric_limits<std::int64_t>::max();
    for (const auto& [name, amount] : more) {
        auto& total = sum[name];
        total = amount > most - total ? most : total + amount;
    }
}

void NodeUse::add_pod(const Pod& pod) {
    pods.push_back(&pod);
    add(requested, pod.requests);
    claims += pod.claims.size();
    ports.insert(ports.end(), pod.ports.begin(), pod.ports.end());
}

std::vector<PlacedNode> place(const Cluster& cluster) {
    std::vector<PlacedNode> nodes(cluster.nodes.size());
    std::unordered_map<std::string_view, std::size_t> by_name;
    for (std::size_t i = 0; i < cluster.nodes.size(); ++i) {
        nodes[i].node = &cluster.nodes[i];
        by_name.emplace(cluster.nodes[i].name, i);
    }
    for (const auto& each : cluster.pods) {
        const auto& pod = *each;
        const auto found = by_name.find(pod.node);
        if (found == by_name.end()) {
            continue;
        }
        nodes[found->second].use.add_pod(pod);
    }
    return nodes;
}

}  // namespace scout::migration::scheduling
