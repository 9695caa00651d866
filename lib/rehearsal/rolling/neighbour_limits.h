// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {

/// The nodes that a pod's topology spread and pod affinity leave it, wherever other pods go.
struct NeighbourLimit {
    bool unbounded = false;      ///< no node is certain
    std::vector<bool> nodes;     ///< only these are certain; empty: all
    std::set<std::string> keys;  ///< a node needs these labels
    /// By topology key: other pods can close so many further domains.
    std::map<std::string, std::size_t> closed_domains;

    friend bool operator==(const NeighbourLimit&, const NeighbourLimit&) = default;
    friend auto operator<=>(const NeighbourLimit&, const NeighbourLimit&) = default;
};

/// The workload of each present and next pod.
using PodOwners = std::unordered_map<const scheduling::Pod*, std::size_t>;

/// Refers to all that it is given.
class NeighbourLimits {
public:
    /// `start`: no pod has moved, and the nodes of the first step are cordoned.
    NeighbourLimits(const State& start, const Steps& steps, const PodOwners& owners);

    [[nodiscard]] NeighbourLimit of(std::size_t workload) const;

private:
    /// Whether `other` keeps its node and its pod for as long as `workload` needs a target.
    [[nodiscard]] bool stays(std::size_t other, std::size_t workload) const;
    /// The workloads whose present or next pod counts for the constraint.
    [[nodiscard]] std::set<std::size_t> counted_by(const scheduling::SpreadConstraint& constraint,
                                                   const scheduling::Pod& pod) const;
    [[nodiscard]] bool has_constant_spread(std::size_t workload) const;
    void add_present_spread(std::size_t workload, NeighbourLimit& limit) const;
    void add_worst_spread(std::size_t workload, NeighbourLimit& limit) const;
    [[nodiscard]] bool attracts(const scheduling::Pod& other, const scheduling::Pod& pod) const;
    void add_affinity(std::size_t workload, NeighbourLimit& limit) const;

    const State& start_;
    const Model& model_;
    const PodOwners& owners_;
    std::vector<bool> drained_;  ///< by node
    bool has_one_step_;
    bool checks_nodes_ = false;  ///< few pods leave, so each can be checked against every node
};

}  // namespace scout::rehearsal
