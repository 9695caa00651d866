// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "migration/scheduler/findings.h"
#include "migration/scheduler/node_use.h"
#include "migration/scheduler/packing.h"
#include "migration/scheduler/pod_index.h"
#include "migration/scheduler/topologies.h"
#include "rehearsal/model/disk_copies.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/node_ranks.h"

namespace scout::rehearsal {

/// A node that the scheduler's filters let through.
struct Candidate {
    std::size_t node = no_node;
    Fit fit = Fit::no;
};

/// An affinity term of a workload that affects the scores of other pods.
struct Attraction {
    std::size_t workload = 0;
    const scheduling::PodTerm* term = nullptr;
    std::int64_t weight = 1;
};

/// Where each workload runs at one moment of a simulation. Workloads are indexes in
/// Model::workloads(). Refers to the model.
class State {
public:
    explicit State(const Model& model);
    State(const State&) = delete;
    State& operator=(const State&) = delete;
    State(State&&) = delete;
    State& operator=(State&&) = delete;
    ~State() = default;

    [[nodiscard]] const Model& model() const { return model_; }
    [[nodiscard]] const std::vector<scheduling::PlacedNode>& nodes() const { return placed_; }
    /// It has each workload's present and next pod, of which at most one runs.
    [[nodiscard]] const scheduling::PodIndex& pods() const { return index_; }
    [[nodiscard]] const scheduling::Topologies& topologies() const { return topologies_; }
    [[nodiscard]] const scheduling::Findings& unreadable_terms() const { return open_; }
    /// Includes all that select the pod.
    [[nodiscard]] std::vector<Attraction> attractions(const scheduling::Pod& pod) const;
    [[nodiscard]] std::size_t node_of(std::size_t workload) const { return node_of_[workload]; }
    [[nodiscard]] const std::vector<std::size_t>& on(std::size_t node) const { return on_[node]; }
    /// The sum of the node's pods.
    [[nodiscard]] const scheduling::DefaultRequests& default_requests(std::size_t node) const {
        return default_requests_[node];
    }
    /// With a surge, a drained node has the name of its replacement.
    [[nodiscard]] const std::string& node_name(std::size_t node) const { return nodes_[node].name; }
    [[nodiscard]] bool is_closed(std::size_t node) const { return closed_[node]; }
    [[nodiscard]] bool awaits_drain(std::size_t node) const { return awaited_[node]; }
    /// move() and restore() do not change them.
    [[nodiscard]] const DiskCopies& disks() const { return disks_; }
    [[nodiscard]] DiskCopies& disks() { return disks_; }

    /// Replaces the workload's pod with its next one on that node, or with none for no_node.
    void move(std::size_t workload, std::size_t node);
    /// move() with the VM's disks. Returns the bytes that this copies.
    std::optional<std::int64_t> migrate(std::size_t vm, std::size_t node);
    /// Undoes all moves of the workload.
    void restore(std::size_t workload);
    /// Until reopen().
    void expect_drain(std::size_t node) { awaited_[node] = true; }
    void cordon(std::size_t node);
    /// Adds a PreferNoSchedule taint, until reopen().
    void discourage(std::size_t node, std::string_view taint);
    /// Ends the cordon. A node that was not drained is as it was before.
    void reopen(std::size_t node, bool drained);

    /// The fit of the workload's next pod, apart from other pods.
    [[nodiscard]] Fit fit_alone(const Workload& one, std::size_t node) const;
    /// Whether the pod's claims may exceed the limit of one of the node's CSI drivers.
    [[nodiscard]] bool is_near_volume_limit(std::size_t node, const scheduling::Pod& pod) const;
    [[nodiscard]] const Ranking& ranking(std::size_t workload) const {
        return ranks_.of(*this, workload);
    }
    /// What no pod has requested, by node.
    [[nodiscard]] std::vector<migration::PackingNode> free_capacity() const;
    /// The nodes on which the workload's next pod can be scheduled.
    [[nodiscard]] std::vector<Candidate> candidates(std::size_t workload) const;
    /// For each node, with the reasons. It ignores the cordons of cordon().
    [[nodiscard]] std::vector<migration::Comparison> answers(std::size_t workload) const;

private:
    void add_attraction(const Attraction& attraction);
    void note_change(std::size_t node);
    void put(std::size_t workload, std::size_t node, bool is_next);

    const Model& model_;
    std::vector<scheduling::Node> nodes_;
    std::vector<scheduling::PlacedNode> placed_;
    std::vector<scheduling::DefaultRequests> default_requests_;
    scheduling::PodIndex index_;  ///< two entries for each workload
    scheduling::Topologies topologies_{placed_};
    scheduling::Findings open_;
    std::vector<Attraction> attractions_;
    scheduling::TermIndex attraction_index_;
    mutable NodeRanks ranks_;
    mutable std::vector<std::optional<std::int64_t>> free_volumes_;  ///< by node, once needed
    std::vector<std::size_t> node_of_;
    std::vector<bool> is_next_;
    std::vector<std::vector<std::size_t>> on_;
    std::vector<bool> closed_;
    std::vector<bool> drained_;
    std::vector<bool> awaited_;
    DiskCopies disks_;
};

/// Where the scheduler puts the workload's next pod now: on the candidate with the highest score. A
/// tie goes to the better fit, then to the first node. Fit::no if there is no candidate.
/// Nodes that fit worse than `worst` are no candidates.
[[nodiscard]] Candidate schedule(const State& state, std::size_t workload, Fit worst = Fit::fails);

}  // namespace scout::rehearsal
