// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rolling/neighbour_limits.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "migration/placement/node_selector.h"
#include "migration/scheduler/cluster.h"
#include "migration/scheduler/findings.h"
#include "migration/scheduler/label_selector.h"
#include "migration/scheduler/topology_spread.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {

NeighbourLimits::NeighbourLimits(const State& start, const Steps& steps, const PodOwners& owners)
    : start_(start),
      model_(start.model()),
      owners_(owners),
      drained_(start.model().node_count()),
      has_one_step_(steps.size() == 1) {
    constexpr std::ptrdiff_t most_drained_nodes = 16;
    for (const auto& step : steps) {
        for (const auto node : step) {
            drained_[node] = true;
        }
    }
    checks_nodes_ = std::ranges::count(drained_, true) <= most_drained_nodes;
}

NeighbourLimit NeighbourLimits::of(std::size_t workload) const {
    const auto& pod = *model_.workloads()[workload].next;
    NeighbourLimit limit;
    if (!pod.spread.empty() && has_constant_spread(workload)) {
        add_present_spread(workload, limit);
    } else {
        add_worst_spread(workload, limit);
    }
    if (!pod.affinity.empty() && checks_nodes_) {
        add_affinity(workload, limit);
    } else if (!pod.affinity.empty()) {
        limit.unbounded = true;
    }
    return limit;
}

bool NeighbourLimits::stays(std::size_t other, std::size_t workload) const {
    const auto& one = model_.workloads()[other];
    // A launcher without a running VMI is starting, stopping or the target of a migration.
    const bool is_passing = one.role != Role::vm && one.object != nullptr && one.object->launcher;
    if (one.home == no_node || one.pod->deleting || one.is_migrating || is_passing) {
        return false;
    }
    // A VM's source pod runs until its migration ends.
    return other == workload ? has_one_step_ && one.migrates()
                             : one.role == Role::stays || !drained_[one.home];
}

std::set<std::size_t> NeighbourLimits::counted_by(const scheduling::SpreadConstraint& constraint,
                                                  const scheduling::Pod& pod) const {
    std::set<std::size_t> out;
    const auto selector = scheduling::selector_of(constraint, pod);
    if (!constraint.pods || selector.empty()) {
        return out;
    }
    for (const auto* each : start_.pods().pods_for(selector, pod.space)) {
        if (each->pod->space == pod.space && scheduling::matches(selector, each->pod->labels)) {
            out.insert(owners_.at(each->pod));
        }
    }
    return out;
}

bool NeighbourLimits::has_constant_spread(std::size_t workload) const {
    const auto& pod = *model_.workloads()[workload].next;
    const auto is_constant = [this, &pod, workload](const auto& constraint) {
        return std::ranges::all_of(counted_by(constraint, pod), [this, workload](std::size_t each) {
            return stays(each, workload);
        });
    };
    return has_one_step_ && checks_nodes_ && std::ranges::all_of(pod.spread, is_constant);
}

void NeighbourLimits::add_present_spread(std::size_t workload, NeighbourLimit& limit) const {
    const scheduling::TopologySpread spread(start_.topologies(), start_.pods(),
                                            *model_.workloads()[workload].next);
    for (const auto& each : start_.nodes()) {
        scheduling::Findings found;
        spread.judge(*each.node, found);
        limit.nodes.push_back(found.empty());
    }
}

/// A domain is closed only if its pods and the new one exceed maxSkew. The emptiest domain is open,
/// unless there are fewer domains than minDomains.
void NeighbourLimits::add_worst_spread(std::size_t workload, NeighbourLimit& limit) const {
    const auto& one = model_.workloads()[workload];
    for (const auto& constraint : one.next->spread) {
        auto counted = counted_by(constraint, *one.next);
        // The VM's source pod closes only its own domain, which may be just the cordoned node.
        if (!one.migrates() || constraint.topology == migration::hostname_label) {
            counted.erase(workload);
        }
        const auto skew = static_cast<std::size_t>(std::max<std::int64_t>(constraint.max_skew, 1));
        auto closed = counted.size() / skew;
        // Domain 0 has the nodes without the label.
        const auto domains = start_.topologies().of(constraint.topology).nodes.size() - 1;
        if (constraint.min_domains <= 1 && domains > 0) {
            closed = std::min(closed, domains - 1);
        }
        limit.keys.insert(constraint.topology);
        limit.closed_domains[constraint.topology] += closed;
    }
}

/// Whether all of the pod's affinity terms are certain to select the other pod.
bool NeighbourLimits::attracts(const scheduling::Pod& other, const scheduling::Pod& pod) const {
    const auto& spaces = model_.cluster().spaces;
    const bool knows_namespace = spaces && spaces->contains(other.space);
    return std::ranges::all_of(
        pod.affinity, [this, &other, &pod, knows_namespace](const auto& term) {
            return (knows_namespace || !term.space_labels || term.space_labels->empty()) &&
                   model_.selects(term, pod, other);
        });
}

/// The domain of a selected pod that stays is always open. Pods that move only open more.
void NeighbourLimits::add_affinity(std::size_t workload, NeighbourLimit& limit) const {
    const auto& pod = *model_.workloads()[workload].next;
    std::vector<std::size_t> hosts;
    for (const auto* each : start_.pods().pods_for(pod.affinity.front(), pod)) {
        if (each->node != nullptr && stays(owners_.at(each->pod), workload) &&
            attracts(*each->pod, pod)) {
            hosts.push_back(each->node_index);
        }
    }
    limit.nodes.resize(model_.node_count(), true);
    for (const auto& term : pod.affinity) {
        const auto& topology = start_.topologies().of(term.topology);
        std::vector<bool> is_open(topology.nodes.size());
        for (const auto host : hosts) {
            is_open[topology.domain_of[host]] = topology.domain_of[host] != 0;
        }
        for (std::size_t node = 0; node < limit.nodes.size(); ++node) {
            limit.nodes[node] = limit.nodes[node] && is_open[topology.domain_of[node]];
        }
    }
}

}  // namespace scout::rehearsal
