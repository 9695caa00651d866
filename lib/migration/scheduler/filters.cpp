// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/filters.h"

#include <algorithm>
#include <optional>

#include "migration/scheduler/free_resources.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/pod_affinity.h"
#include "migration/scheduler/topology_spread.h"
#include "migration/scheduler/volumes.h"

namespace scout::migration::scheduling {
namespace {

/// None if the pod replaces nothing on the node.
std::optional<PlacedNode> without_replaced(const PlacedNode& placed, const Pod& pod) {
    const auto is_replaced = [&pod](const Pod* other) { return pod.replaces(*other); };
    if (!pod.is_restart || std::ranges::none_of(placed.use.pods, is_replaced)) {
        return std::nullopt;
    }
    PlacedNode out{.node = placed.node, .use = {}};
    for (const auto* other : placed.use.pods) {
        if (!is_replaced(other)) {
            out.use.add_pod(*other);
        }
    }
    return out;
}

}  // namespace

struct Filters::Index {
    const Cluster& cluster;
    std::vector<PlacedNode> nodes = place(cluster);
    PodIndex pods{nodes};
    Findings open = open_by_others(cluster);
    NodeTables tables{cluster, nodes};
    Topologies topologies{nodes};

    explicit Index(const Cluster& of) : cluster(of) {}
};

Filters::Filters(const Cluster& cluster) : index_(std::make_unique<const Index>(cluster)) {}
Filters::~Filters() = default;

std::int64_t Filters::unrequested(std::size_t node, std::string_view resource) const {
    return free_amount(index_->nodes.at(node), resource);
}

const NodeTables& Filters::tables() const noexcept {
    return index_->tables;
}

PodFilters Filters::prepare(const Pod& pod) const {
    return {*this, pod};
}

struct PodFilters::Prepared {
    const std::vector<PlacedNode>& nodes;
    const NodeTables& tables;
    const Topologies& topologies;
    const Pod& pod;
    PodAffinity affinity;
    PodVolumes volumes;
    TopologySpread spread;
};

PodFilters::PodFilters(const Filters& filters, const Pod& pod)
    : prepared_(std::make_unique<const Prepared>(Prepared{
          filters.index_->nodes, filters.index_->tables, filters.index_->topologies, pod,
          PodAffinity(filters.index_->cluster, filters.index_->pods, filters.index_->open, pod),
          PodVolumes(filters.index_->cluster, filters.index_->nodes, pod),
          TopologySpread(filters.index_->topologies, filters.index_->pods, pod)})) {}
PodFilters::~PodFilters() = default;

Findings PodFilters::judge(std::size_t node, NodeSelector selector) const {
    const auto& placed = prepared_->nodes.at(node);
    const auto& pod = prepared_->pod;
    Findings out;
    if (selector == NodeSelector::judged) {
        judge_selector(pod, *placed.node, out);
    }
    judge_terms(pod, *placed.node, out);
    judge_taints(pod, *placed.node, out);
    const auto freed = without_replaced(placed, pod);
    judge_ports(pod, freed ? *freed : placed, out);
    judge_resources(pod, freed ? *freed : placed, out);
    prepared_->volumes.judge(placed, out);
    prepared_->spread.judge(*placed.node, out);
    prepared_->affinity.judge(*placed.node, out);
    for (const auto& field : pod.not_judged) {
        leave_open(out, "the pod uses a feature that is not checked: " + field, {field});
    }
    return out;
}

std::string PodFilters::shape() const {
    const auto& pod = prepared_->pod;
    std::string out = pod.not_judged.empty() ? "-" : "n";
    add_to_shape(out, pod.node_terms);
    add_to_shape(out, pod.tolerations);
    for (const auto& port : pod.ports) {
        add_to_shape(out, port.address);
        add_to_shape(out, port.protocol + "/" + std::to_string(port.port));
    }
    out += ';';
    prepared_->volumes.add_shape(out);
    prepared_->spread.add_shape(out);
    prepared_->affinity.add_shape(out);
    return out;
}

NodeMarks PodFilters::marks() const {
    const auto& tables = prepared_->tables;
    NodeMarks out(prepared_->nodes.size());
    tables.mark_short(prepared_->pod.requests, mark::no_room, out);
    tables.mark_volume_limits(prepared_->pod.claims.size(), out);
    prepared_->affinity.add_marks(prepared_->topologies, out);
    prepared_->spread.add_marks(prepared_->topologies, out);
    return out;
}

}  // namespace scout::migration::scheduling
