// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/free_resources.h"

#include <cstdint>
#include <iterator>
#include <string_view>

#include "migration/scheduler/cluster.h"
#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {

std::int64_t requested_amount(const NodeUse& use, std::string_view resource) {
    return resource == "pods" ? std::ssize(use.pods) : amount_of(use.requested, resource);
}

std::int64_t free_amount(const PlacedNode& node, std::string_view resource) {
    const auto& all = node.node->allocatable;
    return (all ? amount_of(*all, resource) : 0) - requested_amount(node.use, resource);
}

Resources free_resources(const PlacedNode& node) {
    auto out = node.node->allocatable.value_or(Resources{});
    for (auto& [name, amount] : out) {
        amount = free_amount(node, name);
    }
    return out;
}

}  // namespace scout::migration::scheduling
