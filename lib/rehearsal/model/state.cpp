// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/state.h"

#include <algorithm>
#include <utility>

#include "migration/scheduler/free_resources.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/pod_affinity.h"
#include "migration/scheduler/volumes.h"
#include "rehearsal/model/pod_checks.h"

namespace scout::rehearsal {
namespace {

std::vector<scheduling::PlacedPod> present_and_next_pods(const std::vector<Workload>& workloads) {
    std::vector<scheduling::PlacedPod> out;
    out.reserve(2 * workloads.size());
    for (const auto& one : workloads) {
        out.push_back({.pod = one.pod});
        out.push_back({.pod = one.next == one.pod ? nullptr : one.next});
    }
    return out;
}

}  // namespace

State::State(const Model& model)
    : model_(model),
      nodes_(model.cluster().nodes),
      placed_(nodes_.size()),
      default_requests_(nodes_.size()),
      index_(present_and_next_pods(model.workloads())),
      open_(scheduling::open_by_others(model.cluster())),
      ranks_(nodes_.size(), model.workloads().size()),
      free_volumes_(nodes_.size()),
      node_of_(model.workloads().size(), no_node),
      is_next_(model.workloads().size()),
      on_(nodes_.size()),
      closed_(nodes_.size()),
      drained_(nodes_.size()),
      awaited_(nodes_.size()),
      disks_(model.ledger()) {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        placed_[i].node = &nodes_[i];
    }
    for (std::size_t i = 0; i < node_of_.size(); ++i) {
        restore(i);
        const auto& one = model.workloads()[i];
        for (const auto& term : one.next->affinity) {
            add_attraction({.workload = i, .term = &term, .weight = 1});
        }
        if (one.preferences != nullptr) {
            for (const auto& [weight, term] : one.preferences->pods) {
                add_attraction({.workload = i, .term = &term, .weight = weight});
            }
        }
    }
}

void State::add_attraction(const Attraction& attraction) {
    const auto& owner = *model_.workloads()[attraction.workload].next;
    attraction_index_.add(*attraction.term, owner, index_, attractions_.size());
    attractions_.push_back(attraction);
}

std::vector<Attraction> State::attractions(const scheduling::Pod& pod) const {
    const auto numbers = attraction_index_.candidates_for(pod);
    std::vector<Attraction> out(numbers.size());
    std::ranges::transform(numbers, out.begin(),
                           [this](std::size_t each) { return attractions_[each]; });
    return out;
}

void State::note_change(std::size_t node) {
    ranks_.note_change(node);
    free_volumes_[node].reset();
}

void State::put(std::size_t workload, std::size_t node, bool is_next) {
    const auto& one = model_.workloads()[workload];
    if (const auto from = node_of_[workload]; from != no_node) {
        const auto* pod = is_next_[workload] ? one.next : one.pod;
        auto& use = placed_[from].use;
        std::erase(use.pods, pod);
        std::erase(on_[from], workload);
        for (const auto& [name, amount] : pod->requests) {
            auto& requested = use.requested[name];
            requested = std::max<std::int64_t>(requested - amount, 0);
        }
        for (const auto& port : pod->ports) {
            use.ports.erase(std::ranges::find(use.ports, port));
        }
        use.claims -= pod->claims.size();
        default_requests_[from].cpu -= pod->default_requests.cpu;
        default_requests_[from].memory -= pod->default_requests.memory;
        index_.place((2 * workload) + (pod == one.pod ? 0 : 1), nullptr, 0);
        note_change(from);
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
        default_requests_[node].cpu += pod->default_requests.cpu;
        default_requests_[node].memory += pod->default_requests.memory;
        index_.place((2 * workload) + (pod == one.pod ? 0 : 1), &nodes_[node], node);
        note_change(node);
    }
}

void State::move(std::size_t workload, std::size_t node) {
    put(workload, node, true);
}

std::optional<std::int64_t> State::migrate(std::size_t vm, std::size_t node) {
    move(vm, node);
    return disks_.copy(model_.workloads()[vm], model_.node_name(node));
}

void State::restore(std::size_t workload) {
    put(workload, model_.workloads()[workload].home, false);
}

void State::cordon(std::size_t node) {
    closed_[node] = true;
    nodes_[node].taints.push_back(
        {.key = "node.kubernetes.io/unschedulable", .value = {}, .effect = "NoSchedule"});
    topologies_.update(node);
    note_change(node);
}

void State::discourage(std::size_t node, std::string_view taint) {
    auto& taints = nodes_[node].taints;
    if (std::ranges::none_of(taints, [taint](const auto& each) { return each.key == taint; })) {
        taints.push_back({.key = std::string{taint}, .value = {}, .effect = "PreferNoSchedule"});
        note_change(node);
    }
}

void State::reopen(std::size_t node, bool drained) {
    closed_[node] = false;
    awaited_[node] = false;
    drained_[node] = drained;
    nodes_[node] = drained ? model_.node_fits().node(node, true) : model_.cluster().nodes[node];
    topologies_.update(node);
    note_change(node);
}

Fit State::fit_alone(const Workload& one, std::size_t node) const {
    if (closed_[node] && (one.role == Role::vm || !scheduling::tolerates_cordon(*one.next))) {
        return Fit::no;
    }
    return one.fits->at(drained_[node] ? 1 : 0)[node];
}

bool State::is_near_volume_limit(std::size_t node, const scheduling::Pod& pod) const {
    const auto most = placed_[node].use.claims + nodes_[node].attached.size() + pod.claims.size();
    const auto may_exceed = [most](const auto& limit) {
        return std::cmp_greater(most, limit.second);
    };
    if (pod.claims.empty() || std::ranges::none_of(nodes_[node].volume_limits, may_exceed)) {
        return false;
    }
    auto& free = free_volumes_[node];
    if (!free) {
        const scheduling::Pod nobody;
        free = scheduling::PodVolumes(model_.cluster(), placed_, nobody).free_slots(placed_[node]);
    }
    return *free < std::ssize(pod.claims);
}

std::vector<migration::PackingNode> State::free_capacity() const {
    std::vector<migration::PackingNode> out;
    out.reserve(placed_.size());
    for (const auto& node : placed_) {
        out.push_back({.free = scheduling::free_resources(node), .domains = {}});
    }
    return out;
}

std::vector<Candidate> State::candidates(std::size_t workload) const {
    const auto& scores = ranking(workload).scores;
    PodChecks checks(*this, workload);
    std::vector<Candidate> out;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (const auto fit = scores[i] == Ranking::refused ? Fit::no : checks.fit_of_ranked(i);
            fit != Fit::no) {
            out.push_back({.node = i, .fit = fit});
        }
    }
    return out;
}

std::vector<migration::Comparison> State::answers(std::size_t workload) const {
    const auto& one = model_.workloads()[workload];
    auto out = model_.answers(one, false);
    auto after = model_.answers(one, true);
    PodChecks checks(*this, workload);
    for (std::size_t i = 0; i < out.size(); ++i) {
        if (drained_[i]) {
            out[i] = std::move(after[i]);
        }
        add_findings(checks.check(i), out[i]);
    }
    return out;
}

}  // namespace scout::rehearsal
