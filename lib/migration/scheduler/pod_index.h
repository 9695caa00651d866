// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {

struct PlacedPod {
    const Pod* pod = nullptr;
    const Node* node = nullptr;
};

/// One of the anti-affinity terms of a pod that has a node.
struct PlacedTerm {
    PlacedPod owner;
    const PodTerm* term = nullptr;
};

/// Spares a pod's affinity the look at every other pod. It narrows down and decides nothing: what
/// it answers is still to be matched. Refers to the cluster. One thread: pods are sorted by a
/// label when that is first asked for.
class PodIndex {
public:
    explicit PodIndex(const std::vector<PlacedNode>& nodes);

    /// Among them are all that the term chooses.
    [[nodiscard]] const std::vector<PlacedPod>& pods_for(const PodTerm& term) const;
    /// Among them are all that choose the pod.
    [[nodiscard]] std::vector<PlacedTerm> terms_against(const Pod& pod) const;

private:
    using ByValue = std::unordered_map<std::string_view, std::vector<PlacedPod>>;
    using Label = std::pair<std::string_view, std::string_view>;

    std::vector<PlacedPod> pods_;
    mutable std::map<std::string, ByValue> pods_by_key_;
    std::multimap<Label, PlacedTerm> terms_by_label_;
    std::vector<PlacedTerm> other_terms_;
};

}  // namespace scout::migration::scheduling
