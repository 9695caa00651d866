// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <vector>

#include "migration/scheduler/topologies.h"
#include "rehearsal/model/state.h"

/// The default score plugins of kube-scheduler, with their weights. ImageLocality is left out.
namespace scout::rehearsal {

/// One resource of a node, and what a pod adds to it.
struct Load {
    std::int64_t allocatable = 0;
    std::int64_t requested = 0;
    std::int64_t added = 0;
    std::int64_t defaults = 0;  ///< for containers without a request, of the node and of the pod
};

/// The minor version of the cluster's kube-scheduler, which is at least that of the newest kubelet.
/// 36 if no node reports a version.
[[nodiscard]] int scheduler_minor(const cluster::SchedulingObjects& objects);

/// NodeResourcesFit with LeastAllocated, and NodeResourcesBalancedAllocation. From 0 to 200.
[[nodiscard]] double resource_score(const Load& cpu, const Load& memory, int minor);
/// TaintToleration: taints with PreferNoSchedule that the pod does not tolerate.
[[nodiscard]] double soft_taints(const scheduling::Pod& pod, const scheduling::Node& node);
/// NodeAffinity: the weights of the preferences that the node meets.
[[nodiscard]] double preferred_by_labels(const Workload& one, const scheduling::Node& node);

/// Scores nodes for one workload. Valid until the state changes.
class Scorer {
public:
    /// For a topology key, the number of domains that have a node which passes the filters.
    using CountDomains = std::function<std::size_t(std::string_view)>;

    Scorer(const State& state, std::size_t workload);

    /// Affinity and spread give the same scores to nodes that are in the same ones of these.
    void add_domains(std::vector<scheduling::Domain>& out) const;
    /// The candidate with the highest total. A tie goes to the better fit, then to the earlier
    /// candidate. `resource_scores` is by node. Fit::no if there is no candidate.
    [[nodiscard]] Candidate best(const std::vector<Candidate>& candidates,
                                 const std::vector<std::int16_t>& resource_scores,
                                 const CountDomains& count_domains) const;

private:
    using ByDomain = std::map<std::string_view, std::map<std::string_view, double>>;
    struct Spread {
        std::string_view topology;
        std::int64_t max_skew = 1;
        ByDomain counts;
    };

    using Nodes = std::vector<const scheduling::Node*>;

    /// The node of each running pod that the term selects.
    [[nodiscard]] Nodes hosts_of(const scheduling::PodTerm& term) const;
    void add_spread(const Nodes& hosts, std::string_view topology, std::int64_t max_skew);
    [[nodiscard]] std::vector<double> crowding(const std::vector<Candidate>& candidates,
                                               const CountDomains& count_domains) const;

    const State& state_;
    const Workload& workload_;
    ByDomain affinity_;  ///< InterPodAffinity: the pod's preferences, and those of running pods
    std::vector<Spread> spread_;
};

}  // namespace scout::rehearsal
