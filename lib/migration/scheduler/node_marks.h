// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "migration/scheduler/node_use.h"

/// Lets a question about many pods skip most runs of the filters. A pod's *shape* is what it has in
/// common with many others, such as its tolerations. Its *marks* are the results of the filters
/// that differ from pod to pod, one byte for each node. Two pods with the same node selector, shape
/// and mark on a node get findings with the same verdicts and codes there.
namespace scout::migration::scheduling {

using NodeMarks = std::vector<std::uint8_t>;

namespace mark {
inline constexpr std::uint8_t no_room = 1;
inline constexpr std::uint8_t avoided = 2;      ///< by pod anti-affinity, either way
inline constexpr std::uint8_t unwanted = 4;     ///< by pod affinity
inline constexpr std::uint8_t of_caller = 8;    ///< not set by the filters
inline constexpr std::uint8_t skewed = 16;      ///< by a topology spread constraint
inline constexpr std::uint8_t individual = 32;  ///< the filters must run for this pod and node
}  // namespace mark

/// Appends to a shape so that different sequences give different shapes.
void add_to_shape(std::string& shape, std::string_view text);
void add_to_shape(std::string& shape, const std::vector<NodeRequirement>& requirements);
void add_to_shape(std::string& shape, const std::optional<std::vector<NodeSelectorTerm>>& terms);
void add_to_shape(std::string& shape, const std::vector<Toleration>& tolerations);
void add_to_shape(std::string& shape, const Labels& labels);
void add_to_shape(std::string& shape, const SharedMap& labels);

/// Per-node figures, each computed when it is first needed. Refers to its arguments. One thread.
class NodeTables {
public:
    NodeTables(const Cluster& cluster, const std::vector<PlacedNode>& nodes)
        : cluster_(cluster), nodes_(nodes) {}

    /// Sets `bit` for the nodes on which the requests do not fit.
    void mark_short(const Resources& requests, std::uint8_t bit, NodeMarks& marks) const;
    /// Marks the nodes that may reach a CSI driver's limit with so many more volumes.
    void mark_volume_limits(std::size_t volumes, NodeMarks& marks) const;

private:
    /// What each node has free of one resource.
    struct Column {
        std::vector<std::int64_t> free;
        std::int64_t least = std::numeric_limits<std::int64_t>::max();

        void add(std::int64_t amount);
        void mark_below(std::int64_t needed, std::uint8_t bit, NodeMarks& marks) const;
    };

    const Cluster& cluster_;
    const std::vector<PlacedNode>& nodes_;
    mutable std::map<std::string, Column, std::less<>> free_;
    mutable Column free_volumes_;
};

}  // namespace scout::migration::scheduling
