// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/pod_index.h"

#include <algorithm>
#include <functional>

namespace scout::migration::scheduling {
namespace {

/// The one namespace in which the term selects pods; empty if there may be several.
std::string_view only_space(const PodTerm& term, const Pod& owner) {
    return term.spaces.empty() && !term.space_labels ? std::string_view{owner.space} : "";
}

constexpr NameHash text_hash{};

std::size_t combined_hash(std::size_t key, std::size_t value, std::size_t ns) {
    constexpr std::size_t prime = 1'000'003;
    return (((key * prime) + value) * prime) + ns;
}

std::vector<PlacedPod> placed_pods(const std::vector<PlacedNode>& nodes) {
    std::vector<PlacedPod> out;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        for (const auto* pod : nodes[i].use.pods) {
            out.push_back({.pod = pod, .node = nodes[i].node, .node_index = i});
        }
    }
    return out;
}

}  // namespace

void TermIndex::add(const PodTerm& term, const Pod& owner, const PodIndex& pods,
                    std::size_t number) {
    if (term.pods) {
        const auto space = only_space(term, owner);
        const auto [key, value] = pods.rarest_label(*term.pods, space);
        keys_.insert(text_hash(key));
        numbers_.emplace(combined_hash(text_hash(key), text_hash(value), text_hash(space)), number);
    }
}

std::vector<std::size_t> TermIndex::candidates_for(const Pod& pod) const {
    std::vector<std::size_t> out;
    if (numbers_.empty()) {
        return out;
    }
    const auto add = [this, &pod, &out](PodIndex::Label label) {
        const auto key = text_hash(label.first);
        if (!keys_.contains(key)) {
            return;
        }
        const auto value = text_hash(label.second);
        for (const auto ns : {text_hash(pod.space), text_hash({})}) {
            const auto [begin, end] = numbers_.equal_range(combined_hash(key, value, ns));
            std::for_each(begin, end, [&out](const auto& each) { out.push_back(each.second); });
        }
    };
    add({});
    for (const auto& [key, value] : pod.labels) {
        add({key.view(), value.view()});
    }
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

PodIndex::PodIndex(const std::vector<PlacedNode>& nodes) : PodIndex(placed_pods(nodes)) {}

PodIndex::PodIndex(std::vector<PlacedPod> pods) : pods_(std::move(pods)) {
    for (const auto& owner : pods_) {
        if (owner.pod == nullptr) {
            continue;
        }
        for (const auto& term : owner.pod->anti_affinity) {
            term_index_.add(term, *owner.pod, *this, terms_.size());
            terms_.push_back({.owner = &owner, .term = &term});
        }
    }
}

void PodIndex::place(std::size_t entry, const Node* node, std::size_t node_index) {
    pods_[entry].node = node;
    pods_[entry].node_index = node_index;
}

PodIndex::Sorted PodIndex::sort_by(std::string_view key) const {
    std::vector<std::pair<Hashes, const PlacedPod*>> all;
    for (const auto& placed : pods_) {
        if (placed.pod == nullptr) {
            continue;
        }
        const auto& pod = *placed.pod;
        if (key.empty()) {
            all.emplace_back(Hashes{text_hash({}), text_hash(pod.space)}, &placed);
        } else if (const auto found = pod.labels.find(key)) {
            all.emplace_back(Hashes{text_hash(*found), text_hash(pod.space)}, &placed);
        }
    }
    std::ranges::sort(all);
    Sorted out;
    out.keys.reserve(all.size());
    out.pods.reserve(all.size());
    for (const auto& [value_and_space, pod] : all) {
        out.keys.push_back(value_and_space);
        out.pods.push_back(pod);
    }
    return out;
}

PodIndex::Pods PodIndex::pods_with(Label label, std::string_view space) const {
    auto found = by_key_.find(label.first);
    if (found == by_key_.end()) {
        found = by_key_.emplace(label.first, sort_by(label.first)).first;
    }
    const auto& [keys, pods] = found->second;
    const auto value = text_hash(label.second);
    const auto range = space.empty()
                           ? std::ranges::equal_range(keys, value, {}, &Hashes::first)
                           : std::ranges::equal_range(keys, Hashes{value, text_hash(space)});
    return Pods{pods}.subspan(static_cast<std::size_t>(range.begin() - keys.begin()), range.size());
}

PodIndex::Label PodIndex::rarest_label(const LabelSelector& selector,
                                       std::string_view space) const {
    if (selector.labels.size() == 1 && selector.expressions.empty()) {
        return *selector.labels.begin();
    }
    std::vector<Label> required(selector.labels.begin(), selector.labels.end());
    for (const auto& each : selector.expressions) {
        if (each.op == "In" && each.values.size() == 1) {
            required.emplace_back(each.key, each.values.front());
        }
    }
    if (required.size() < 2) {
        return required.empty() ? Label{} : required.front();
    }
    return std::ranges::min(required, {},
                            [this, space](Label label) { return pods_with(label, space).size(); });
}

PodIndex::Pods PodIndex::pods_for(const LabelSelector& selector, std::string_view space) const {
    return pods_with(rarest_label(selector, space), space);
}

PodIndex::Pods PodIndex::pods_for(const PodTerm& term, const Pod& owner) const {
    return term.pods ? pods_for(*term.pods, only_space(term, owner)) : Pods{};
}

std::vector<PlacedTerm> PodIndex::terms_against(const Pod& pod) const {
    const auto numbers = term_index_.candidates_for(pod);
    std::vector<PlacedTerm> out(numbers.size());
    std::ranges::transform(numbers, out.begin(), [this](std::size_t each) { return terms_[each]; });
    return out;
}

}  // namespace scout::migration::scheduling
