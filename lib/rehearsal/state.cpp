// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/state.h"

#include <algorithm>
#include <utility>

#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/pod_affinity.h"
#include "migration/scheduler/topology_spread.h"
#include "migration/scheduler/volumes.h"

namespace scout::rehearsal {

/// The scheduler's filters that depend on other pods.
class State::PodChecks {
public:
    PodChecks(const State& state, const scheduling::Pod& pod)
        : state_(state),
          pod_(pod),
          affinity_(state.model_.cluster(), state.index_, state.open_, pod),
          spread_(state.placed_, pod) {}

    [[nodiscard]] scheduling::Findings check(std::size_t at) {
        const auto& node = state_.placed_[at];
        scheduling::Findings out;
        scheduling::judge_resources(pod_, node, out);
        scheduling::judge_ports(pod_, node, out);
        spread_.judge(*node.node, out);
        affinity_.judge(*node.node, out);
        const auto most = node.use.claims + node.node->attached.size() + pod_.claims.size();
        const auto may_exceed = [most](const auto& limit) {
            return std::cmp_greater(most, limit.second);
        };
        if (!pod_.claims.empty() && std::ranges::any_of(node.node->volume_limits, may_exceed)) {
            if (!volumes_) {
                volumes_.emplace(state_.model_.cluster(), state_.placed_, pod_);
            }
            volumes_->judge(node, out);
        }
        return out;
    }

private:
    const State& state_;
    const scheduling::Pod& pod_;
    scheduling::PodAffinity affinity_;
    scheduling::TopologySpread spread_;
    std::optional<scheduling::PodVolumes> volumes_;
};

State::State(const Model& model)
    : model_(model),
      nodes_(model.cluster().nodes),
      placed_(nodes_.size()),
      markers_(2 * model.workloads().size()),
      index_(marked_pods()),
      open_(scheduling::open_by_others(model.cluster())),
      node_of_(model.workloads().size(), no_node),
      is_next_(model.workloads().size()),
      on_(nodes_.size()),
      closed_(nodes_.size()),
      drained_(nodes_.size()) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        placed_[i].node = &nodes_[i];
    }
    for (std::size_t i = 0; i < node_of_.size(); ++i) {
        restore(i);
        const auto& one = model.workloads()[i];
        if (!one.next->affinity.empty() ||
            (one.preferences != nullptr && !one.preferences->pods.empty())) {
            attracting_.push_back(i);
        }
    }
}

std::vector<scheduling::PlacedNode> State::marked_pods() const {
    std::vector<scheduling::PlacedNode> out(markers_.size());
    for (std::size_t i = 0; i < out.size(); ++i) {
        const auto& one = model_.workloads()[i / 2];
        out[i].node = &markers_[i];
        if (i % 2 == 0 || one.next != one.pod) {
            out[i].use.pods.push_back(i % 2 == 0 ? one.pod : one.next);
        }
    }
    return out;
}

void State::put(std::size_t workload, std::size_t node, bool is_next) {
    const auto& one = model_.workloads()[workload];
    if (const auto from = node_of_[workload]; from != no_node) {
        const auto* pod = is_next_[workload] ? one.next : one.pod;
        auto& use = placed_[from].use;
        std::erase(use.pods, pod);
        std::erase(on_[from], workload);
        for (const auto& [name, amount] : pod->requests) {
            use.requested[name] = std::max<std::int64_t>(use.requested[name] - amount, 0);
        }
        for (const auto& port : pod->ports) {
            use.ports.erase(std::ranges::find(use.ports, port));
        }
        use.claims -= pod->claims.size();
        markers_[2 * workload].labels = markers_[(2 * workload) + 1].labels = SharedMap{};
    }
    node_of_[workload] = node;
    is_next_[workload] = is_next;
    if (node != no_node) {
        const auto* pod = is_next ? one.next : one.pod;
        auto& use = placed_[node].use;
        use.pods.push_back(pod);
        on_[node].push_back(workload);
        scheduling::add(use.requested, pod->requests);
        use.ports.insert(use.ports.end(), pod->ports.begin(), pod->ports.end());
        use.claims += pod->claims.size();
        markers_[(2 * workload) + (pod == one.pod ? 0 : 1)].labels = nodes_[node].labels;
    }
}

void State::move(std::size_t workload, std::size_t node) {
    put(workload, node, true);
}

void State::restore(std::size_t workload) {
    put(workload, model_.workloads()[workload].home, false);
}

void State::cordon(std::size_t node) {
    closed_[node] = true;
    nodes_[node].taints.push_back(
        {.key = "node.kubernetes.io/unschedulable", .value = {}, .effect = "NoSchedule"});
}

void State::reopen(std::size_t node, bool drained) {
    closed_[node] = false;
    drained_[node] = drained;
    nodes_[node] = drained ? model_.node_fits().node(node, true) : model_.cluster().nodes[node];
}

std::vector<Candidate> State::candidates(std::size_t workload) const {
    const auto& one = model_.workloads()[workload];
    const bool ignores_cordon = one.role != Role::vm && scheduling::tolerates_cordon(*one.next);
    PodChecks checks(*this, *one.next);
    std::vector<Candidate> out;
    out.reserve(nodes_.size());
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        auto fit = one.fits->at(drained_[i] ? 1 : 0)[i];
        if (fit == Fit::no || (closed_[i] && !ignores_cordon)) {
            continue;
        }
        for (const auto& finding : checks.check(i)) {
            fit = std::max(fit,
                           finding.verdict == migration::Verdict::cannot ? Fit::no : Fit::unknown);
        }
        if (fit != Fit::no) {
            out.push_back({.node = i, .fit = fit});
        }
    }
    return out;
}

std::vector<migration::Comparison> State::answers(std::size_t workload) const {
    const auto& one = model_.workloads()[workload];
    auto out = model_.answers(one, false);
    auto after = model_.answers(one, true);
    PodChecks checks(*this, *one.next);
    for (std::size_t i = 0; i < out.size(); ++i) {
        if (drained_[i]) {
            out[i] = std::move(after[i]);
        }
        add_findings(checks.check(i), out[i]);
    }
    return out;
}

}  // namespace scout::rehearsal
