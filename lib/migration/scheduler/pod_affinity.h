// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "migration/scheduler/findings.h"
#include "migration/scheduler/node_marks.h"
#include "migration/scheduler/pod_index.h"
#include "migration/scheduler/topologies.h"

namespace scout::migration::scheduling {

/// What the anti-affinity of the pods that are there leaves open for any other: the first term that
/// cannot be read, or asks for what was not told.
[[nodiscard]] Findings open_by_others(const Cluster& cluster);

/// InterPodAffinity for one pod: what it asks of others, and what others ask of it. Refers to all
/// that it is given.
class PodAffinity {
public:
    /// `of_others`: open_by_others().
    PodAffinity(const Cluster& cluster, const PodIndex& pods, const Findings& of_others,
                const Pod& pod);

    void judge(const Node& node, Findings& out) const;

    /// See node_marks.h.
    void add_shape(std::string& shape) const;
    void add_marks(const Topologies& topologies, NodeMarks& marks) const;
    /// Two nodes that are in the same ones of these domains pass or fail together.
    void add_domains(std::vector<Domain>& out) const;

private:
    /// How many pods, by key and value of a label of their nodes.
    using Places = std::map<std::string_view, std::map<std::string_view, std::int64_t>>;

    static void count_in(Places& places, const Node* node, const PodTerm& term);
    [[nodiscard]] static std::int64_t pods_at(const Places& places, const Node& node,
                                              std::string_view topology);

    [[nodiscard]] bool chooses(const PodTerm& term, const Pod& owner, const Pod& other) const;
    [[nodiscard]] const Labels& labels_of_space(const std::string& space) const;
    [[nodiscard]] bool chosen_by_all(const Pod& other) const;
    void count(const PodIndex& pods);
    void judge_affinity(const Node& node, Findings& out) const;

    const Cluster& cluster_;
    const Pod& pod_;
    Places wanted_;    ///< pods that all of its affinity terms choose
    Places avoided_;   ///< pods that one of its anti-affinity terms chooses
    Places avoiding_;  ///< pods with an anti-affinity term that chooses it
    Findings open_;    ///< of every node
};

}  // namespace scout::migration::scheduling
