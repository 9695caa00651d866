// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/scheduler/scheduling_objects.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/workload.h"

namespace scout::rehearsal {

/// Rook's rule for OSDs during one simulation: those of one failure domain may be down at a time.
/// Refers to the model.
class CephDrain {
public:
    explicit CephDrain(const Model& model);

    struct Hold {
        std::string reason;      ///< empty if the OSD may go
        bool is_certain = true;  ///< false if the two nodes may be in one failure domain
    };
    /// What keeps Rook from lifting the budget for an OSD on this node.
    [[nodiscard]] Hold hold(const Workload& osd, std::size_t node,
                            const cluster::DisruptionBudget& budget) const;

    void note_eviction(const Workload& one, std::size_t node);
    void note_replacement(const Workload& one);

private:
    struct Ceph {
        std::vector<const Workload*> osds;
        std::vector<const Workload*> unready;         ///< on a node in the input
        std::map<const Workload*, std::size_t> away;  ///< with the node that each has left
        bool had_pending = false;
    };

    [[nodiscard]] static bool may_share_domain(const Ceph& ceph, const Workload& one,
                                               const Workload& other);

    const Model* model_;
    std::map<std::string_view, Ceph> clusters_;  ///< by namespace
};

}  // namespace scout::rehearsal
