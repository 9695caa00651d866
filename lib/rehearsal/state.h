// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "migration/scheduler/findings.h"
#include "migration/scheduler/node_use.h"
#include "migration/scheduler/pod_index.h"
#include "rehearsal/model.h"

namespace scout::rehearsal {

/// A node that the scheduler's filters let through.
struct Candidate {
    std::size_t node = no_node;
    Fit fit = Fit::no;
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
    /// Its pods' nodes have only labels, and none while the pod does not run.
    [[nodiscard]] const scheduling::PodIndex& pods() const { return index_; }
    /// Workloads whose affinity affects the scores of other pods.
    [[nodiscard]] const std::vector<std::size_t>& attracting() const { return attracting_; }
    [[nodiscard]] std::size_t node_of(std::size_t workload) const { return node_of_[workload]; }
    [[nodiscard]] const std::vector<std::size_t>& on(std::size_t node) const { return on_[node]; }
    [[nodiscard]] bool is_closed(std::size_t node) const { return closed_[node]; }

    /// Replaces the workload's pod with its next one on that node, or with none for no_node.
    void move(std::size_t workload, std::size_t node);
    /// Undoes all moves of the workload.
    void restore(std::size_t workload);
    void cordon(std::size_t node);
    /// Ends the cordon. A node that was not drained is as it was before.
    void reopen(std::size_t node, bool drained);

    /// The nodes on which the workload's next pod can be scheduled.
    [[nodiscard]] std::vector<Candidate> candidates(std::size_t workload) const;
    /// For each node, with the reasons. It ignores the cordons of cordon().
    [[nodiscard]] std::vector<migration::Comparison> answers(std::size_t workload) const;

private:
    class PodChecks;
    [[nodiscard]] std::vector<scheduling::PlacedNode> marked_pods() const;
    void put(std::size_t workload, std::size_t node, bool is_next);

    const Model& model_;
    std::vector<scheduling::Node> nodes_;
    std::vector<scheduling::PlacedNode> placed_;
    /// Two for each workload, for its present and its next pod. Each has the labels of the node on
    /// which that pod runs, so that a move leaves the index valid.
    std::vector<scheduling::Node> markers_;
    scheduling::PodIndex index_;
    scheduling::Findings open_;
    std::vector<std::size_t> attracting_;
    std::vector<std::size_t> node_of_;
    std::vector<bool> is_next_;
    std::vector<std::vector<std::size_t>> on_;
    std::vector<bool> closed_;
    std::vector<bool> drained_;
};

/// The candidate with the highest score of kube-scheduler's default plugins. A tie goes to the
/// better fit, then to the first node. Fit::no if there is no candidate.
[[nodiscard]] Candidate best_scored(const State& state, std::size_t workload,
                                    const std::vector<Candidate>& candidates);

/// Where the scheduler puts the workload's next pod now.
[[nodiscard]] inline Candidate schedule(const State& state, std::size_t workload) {
    return best_scored(state, workload, state.candidates(workload));
}

}  // namespace scout::rehearsal
