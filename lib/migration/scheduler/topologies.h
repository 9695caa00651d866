// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {

/// The nodes that have one value of a label, or that lack the label.
struct Domain {
    std::string_view key;
    std::optional<std::string_view> value;

    friend auto operator<=>(const Domain&, const Domain&) = default;
};

/// The domains of one label key. Domain 0 has the nodes without the label.
struct Topology {
    std::vector<std::vector<std::size_t>> nodes;  ///< by domain
    std::vector<std::size_t> domain_of;           ///< by node
    std::unordered_map<std::string_view, std::size_t> by_value;

    /// None if no node has the value.
    [[nodiscard]] std::optional<std::size_t> find(std::optional<std::string_view> value) const;
};

/// The nodes whose pods count for a topology spread constraint.
struct EligibleNodes {
    std::vector<bool> contains;  ///< by node
    std::size_t domains = 0;     ///< that have such a node
};

/// Groups nodes by their labels, once for all pods. Refers to the nodes. One thread.
class Topologies {
public:
    explicit Topologies(const std::vector<PlacedNode>& nodes) : nodes_(nodes) {}

    [[nodiscard]] const Topology& of(std::string_view key) const;
    [[nodiscard]] const std::vector<std::size_t>& nodes_in(const Domain& domain) const;
    /// The result is valid until the next call.
    [[nodiscard]] const EligibleNodes& eligible(const Pod& pod,
                                                const SpreadConstraint& constraint) const;

    /// Must follow each change of a node's labels or taints.
    void update(std::size_t node);

private:
    struct Eligibility {
        Pod pod;  ///< the first that asked
        SpreadConstraint constraint;
        std::vector<std::size_t> in_domain;  ///< the number of eligible nodes
        EligibleNodes nodes;
    };
    void update(Eligibility& entry, std::size_t node) const;

    const std::vector<PlacedNode>& nodes_;
    mutable std::map<std::string, Topology, std::less<>> by_key_;
    mutable std::list<Eligibility> eligible_;  ///< the last used comes first
};

}  // namespace scout::migration::scheduling
