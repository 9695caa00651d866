// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/limits/ceph_drain.h"

#include <algorithm>
#include <cstddef>

#include <fmt/format.h>

#include "cluster/platform/operators.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/workload.h"

namespace scout::rehearsal {

CephDrain::CephDrain(const Model& model) : model_(&model) {
    for (const auto& one : model.workloads()) {
        if (one.role != Role::rescheduled || !cluster::is_osd(one.pod->labels)) {
            continue;
        }
        auto& ceph = clusters_[one.pod->space];
        ceph.osds.push_back(&one);
        if (one.home == no_node) {
            ceph.away.emplace(&one, no_node);
            ceph.had_pending = true;
        } else if (!one.is_ready()) {
            ceph.unready.push_back(&one);
        }
    }
}

// The failure domain is a setting of Ceph's pools, which are not read. It can only be a level of
// the topology in which the OSDs differ.
bool CephDrain::may_share_domain(const Ceph& ceph, const Workload& one, const Workload& other) {
    const auto levels = one.pod->labels.with_prefix("topology-location-");
    return std::ranges::any_of(levels, [&ceph, &other](const auto& level) {
        const auto is_inside = [&level](const Workload* osd) {
            return osd->pod->labels.find(level.first.view()) == level.second.view();
        };
        return is_inside(&other) && !std::ranges::all_of(ceph.osds, is_inside);
    });
}

CephDrain::Hold CephDrain::hold(const Workload& osd, std::size_t node,
                                const cluster::DisruptionBudget& budget) const {
    static const Ceph without_osds;
    const auto found = clusters_.find(osd.pod->space);
    const auto& ceph = found == clusters_.end() ? without_osds : found->second;
    // Rook takes an OSD that stays down out of its budget once Ceph has recovered without it.
    const bool has_recovered = budget.allowed.value_or(0) > 0;
    const auto* known = cluster::operator_budget(budget);
    const bool is_temporary = known != nullptr && known->relief == cluster::Relief::clean_ceph;
    const bool is_draining = model_->objects().nodes[node].unschedulable && !is_temporary;
    for (const auto* other : ceph.unready) {
        if (!has_recovered && (other->home != node || is_temporary)) {
            return {.reason = fmt::format("OSD pod {} is not ready", other->name)};
        }
    }
    Hold out;
    for (const auto& [other, from] : ceph.away) {
        if (from == node || (from == no_node && (has_recovered || is_draining))) {
            continue;
        }
        out = {.reason = fmt::format("OSD pod {} of another node is down", other->name),
               .is_certain = is_temporary || !may_share_domain(ceph, osd, *other)};
        if (out.is_certain) {
            return out;
        }
    }
    if (!has_recovered && !is_temporary && !ceph.had_pending && ceph.unready.empty()) {
        return {.reason = "its status shows that an OSD is down"};
    }
    return out;
}

void CephDrain::note_eviction(const Workload& one, std::size_t node) {
    if (const auto found = clusters_.find(one.pod->space);
        found != clusters_.end() && one.is_ready() && cluster::is_osd(one.pod->labels)) {
        found->second.away.emplace(&one, node);
    }
}

void CephDrain::note_replacement(const Workload& one) {
    if (const auto found = clusters_.find(one.pod->space); found != clusters_.end()) {
        found->second.away.erase(&one);
    }
}

}  // namespace scout::rehearsal
