// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {

struct PlacedPod {
    const Pod* pod = nullptr;
    const Node* node = nullptr;  ///< null while the pod does not run
    std::size_t node_index = 0;
};

/// An affinity term of a pod in the index.
struct PlacedTerm {
    const PlacedPod* owner = nullptr;
    const PodTerm* term = nullptr;
};

class PodIndex;

/// Finds the affinity terms that may select a pod. The caller numbers the terms.
class TermIndex {
public:
    void add(const PodTerm& term, const Pod& owner, const PodIndex& pods, std::size_t number);
    [[nodiscard]] std::vector<std::size_t> candidates_for(const Pod& pod) const;

private:
    /// By the hash of a namespace and a label that the term requires.
    std::unordered_multimap<std::size_t, std::size_t> numbers_;
    std::unordered_set<std::size_t> keys_;  ///< the hashes of those labels' keys
};

/// Finds pods by label and namespace. The caller must still match each result. Refers to the pods
/// and nodes. One thread: pods are sorted by a label when it is first needed.
class PodIndex {
public:
    using Pods = std::span<const PlacedPod* const>;
    using Label = std::pair<std::string_view, std::string_view>;

    explicit PodIndex(const std::vector<PlacedNode>& nodes);
    /// Entries without a pod are ignored.
    explicit PodIndex(std::vector<PlacedPod> pods);
    PodIndex(const PodIndex&) = delete;
    PodIndex& operator=(const PodIndex&) = delete;
    PodIndex(PodIndex&&) = delete;
    PodIndex& operator=(PodIndex&&) = delete;
    ~PodIndex() = default;

    /// Changes the node of an entry that the constructor got.
    void place(std::size_t entry, const Node* node, std::size_t node_index);

    /// Includes all pods that the selector matches. An empty namespace stands for all.
    [[nodiscard]] Pods pods_for(const LabelSelector& selector, std::string_view space) const;
    /// Includes all pods that the owner's term selects.
    [[nodiscard]] Pods pods_for(const PodTerm& term, const Pod& owner) const;
    /// Includes all anti-affinity terms that select the pod.
    [[nodiscard]] std::vector<PlacedTerm> terms_against(const Pod& pod) const;
    /// Of the labels that the selector requires, the one with the fewest pods. Empty if it has
    /// none.
    [[nodiscard]] Label rarest_label(const LabelSelector& selector, std::string_view space) const;

private:
    using Hashes = std::pair<std::size_t, std::size_t>;
    /// The pods that have one label key, sorted by the hashes of its value and their namespace.
    struct Sorted {
        std::vector<Hashes> keys;
        std::vector<const PlacedPod*> pods;
    };

    [[nodiscard]] Sorted sort_by(std::string_view key) const;
    /// The empty label stands for all pods.
    [[nodiscard]] Pods pods_with(Label label, std::string_view space) const;

    std::vector<PlacedPod> pods_;
    mutable std::map<std::string, Sorted, std::less<>> by_key_;
    std::vector<PlacedTerm> terms_;
    TermIndex term_index_;
};

}  // namespace scout::migration::scheduling
