// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/pod_index.h"

#include <optional>

namespace scout::migration::scheduling {
namespace {

/// A label without which the term chooses no pod.
std::optional<std::pair<std::string_view, std::string_view>> needed_label(const PodTerm& term) {
    if (!term.pods) {
        return std::nullopt;
    }
    if (!term.pods->labels.empty()) {
        return *term.pods->labels.begin();
    }
    for (const auto& asked : term.pods->expressions) {
        if (asked.op == "In" && asked.values.size() == 1) {
            return {{asked.key, asked.values.front()}};
        }
    }
    return std::nullopt;
}

}  // namespace

PodIndex::PodIndex(const std::vector<PlacedNode>& nodes) {
    for (const auto& [node, use] : nodes) {
        for (const auto* pod : use.pods) {
            pods_.push_back({.pod = pod, .node = node});
        }
    }
    for (const auto& owner : pods_) {
        for (const auto& term : owner.pod->anti_affinity) {
            const PlacedTerm placed{.owner = owner, .term = &term};
            if (const auto label = needed_label(term)) {
                terms_by_label_.emplace(*label, placed);
            } else {
                other_terms_.push_back(placed);
            }
        }
    }
}

const std::vector<PlacedPod>& PodIndex::pods_for(const PodTerm& term) const {
    const auto label = needed_label(term);
    if (!label) {
        return pods_;
    }
    const auto [entry, is_new] = pods_by_key_.try_emplace(std::string{label->first});
    auto& by_value = entry->second;
    if (is_new) {
        for (const auto& placed : pods_) {
            const auto& labels = placed.pod->labels;
            if (const auto found = labels.find(label->first); found != labels.end()) {
                by_value[found->second].push_back(placed);
            }
        }
    }
    static const std::vector<PlacedPod> none;
    const auto found = by_value.find(label->second);
    return found == by_value.end() ? none : found->second;
}

std::vector<PlacedTerm> PodIndex::terms_against(const Pod& pod) const {
    auto out = other_terms_;
    for (const auto& label : pod.labels) {
        const auto [begin, end] = terms_by_label_.equal_range(label);
        for (auto each = begin; each != end; ++each) {
            out.push_back(each->second);
        }
    }
    return out;
}

}  // namespace scout::migration::scheduling
