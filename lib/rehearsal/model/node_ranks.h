// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

#include "rehearsal/model/workload.h"

namespace scout::rehearsal {

class State;

/// How each node suits a pod, apart from affinity and spread. Equal pods share one.
struct Ranking {
    static constexpr std::int16_t refused = -1;
    /// The class of a node that is near a volume limit, and so must be checked for each pod.
    static constexpr std::uint32_t unique = 0;

    std::vector<std::int16_t> scores;  ///< by node: the score of its resources, or `refused`
    /// By node. Nodes of a class have the same fit, soft taints and preferred labels.
    std::vector<std::uint32_t> classes;
    std::vector<std::tuple<Fit, double, double>> class_keys;  ///< of the classes from 1 on
    std::size_t changes_seen = 0;
};

/// Keeps the rankings, and repeats only the part of the nodes that have changed.
class NodeRanks {
public:
    NodeRanks(std::size_t nodes, std::size_t workloads);

    void note_change(std::size_t node);
    /// The result is valid until the next call.
    [[nodiscard]] const Ranking& of(const State& state, std::size_t workload);

private:
    /// One resource of each node. A node that reports none has the largest number free.
    struct Column {
        std::vector<std::int64_t> allocatable;
        std::vector<std::int64_t> requested;
        std::vector<std::int64_t> free;
        std::size_t changes_seen = 0;
    };
    struct Demand;

    /// Calls `update` for each node that has changed since `seen`, or for all at first.
    void catch_up(std::size_t& seen, const auto& update) const;
    [[nodiscard]] const Column& column(const State& state, const std::string& resource);
    static void rank(const State& state, const Demand& demand, std::size_t node, Ranking& ranking);

    std::vector<std::size_t> changes_;      ///< nodes, in the order of their changes
    std::vector<std::size_t> last_change_;  ///< by node: an index in changes_
    std::map<std::string, Column> columns_;
    int scheduler_minor_ = 0;                              ///< 0 until it is needed
    std::unordered_map<std::string, std::size_t> shapes_;  ///< numbered from 1
    std::vector<std::size_t> shape_of_;                    ///< by workload; 0 until it is needed
    std::unordered_map<std::size_t, Ranking> rankings_;    ///< by shape
};

}  // namespace scout::rehearsal
