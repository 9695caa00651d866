// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "migration/scheduler/findings.h"
#include "migration/scheduler/node_marks.h"
#include "migration/scheduler/pod_index.h"
#include "migration/scheduler/topologies.h"

namespace scout::migration::scheduling {

/// The constraint's selector, with the pod's own values for its matchLabelKeys.
[[nodiscard]] LabelSelector selector_of(const SpreadConstraint& constraint, const Pod& pod);

/// PodTopologySpread for one pod. Refers to all that it is given.
class TopologySpread {
public:
    TopologySpread(const Topologies& topologies, const PodIndex& pods, const Pod& pod);

    void judge(const Node& node, Findings& out) const;

    /// See node_marks.h.
    void add_shape(std::string& shape) const;
    void add_marks(const Topologies& topologies, NodeMarks& marks) const;
    /// Two nodes that are in the same ones of these domains pass or fail together.
    void add_domains(std::vector<Domain>& out) const;

private:
    struct Domains {
        const SpreadConstraint* constraint = nullptr;
        std::int64_t self = 0;  ///< 1 if its selector matches the pod itself
        /// Of matching pods, by the topology's values. Domains without any are left out.
        std::map<std::string_view, std::int64_t> counts;
        std::int64_t least = 0;

        [[nodiscard]] bool is_too_many(std::int64_t there) const {
            return there + self - least > constraint->max_skew;
        }
    };

    std::vector<Domains> domains_;
    Findings open_;  ///< of every node
};

}  // namespace scout::migration::scheduling
