// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/together.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

namespace scout::preflight {
namespace {

namespace scheduling = migration::scheduling;

bool shuns(const scheduling::Pod& pod, const scheduling::PodTerm& term,
           const scheduling::Pod& other, const scheduling::Cluster& cluster) {
    if (!term.pods || !scheduling::matches(*term.pods, other.labels)) {
        return false;
    }
    if (term.space_labels &&
        (!cluster.spaces || !cluster.spaces->contains(other.space) ||
         scheduling::matches(*term.space_labels, cluster.spaces->at(other.space)))) {
        return true;
    }
    return term.spaces.empty() && !term.space_labels
               ? pod.space == other.space
               : std::ranges::count(term.spaces, other.space) > 0;
}

/// Gives texts numbers from 0 on.
class Numbering {
public:
    std::uint32_t operator()(std::string_view text) {
        return numbers_.try_emplace(text, numbers_.size()).first->second;
    }
    [[nodiscard]] const auto& all() const noexcept { return numbers_; }

private:
    std::map<std::string_view, std::uint32_t> numbers_;
};

/// The topologies of which the two share no domain.
std::set<std::string_view> between(const scheduling::Pod& one, const scheduling::Pod& other,
                                   const scheduling::Cluster& cluster) {
    std::set<std::string_view> out;
    for (const auto& [pod, far] : {std::pair{&one, &other}, std::pair{&other, &one}}) {
        for (const auto& term : std::span{pod->anti_affinity}.first(
                 std::min(pod->anti_affinity.size(), most_terms_together))) {
            if (shuns(*pod, term, *far, cluster)) {
                out.insert(term.topology);
            }
        }
    }
    return out;
}

}  // namespace

migration::Packing pack_together(const std::vector<Comer>& comers,
                                 const cluster::SchedulingView& view) {
    Numbering topologies;
    std::vector<migration::PackingVm> vms;
    for (std::uint32_t i = 0; i < comers.size(); ++i) {
        vms.push_back({comers[i].pod->requests, comers[i].nodes, {}});
        vms[i].requests["pods"] = 1;
        for (std::uint32_t other = 0; other < i && !vms[i].nodes.empty(); ++other) {
            for (const auto key : between(*comers[i].pod, *comers[other].pod, view.cluster())) {
                vms[i].apart.push_back({other, topologies(key)});
                vms[other].apart.push_back({i, topologies(key)});
            }
        }
    }
    Numbering domains;
    std::vector<migration::PackingNode> nodes;
    for (const auto& node : view.cluster().nodes) {
        migration::PackingNode made{node.allocatable.value_or(scheduling::Resources{}),
                                    std::vector<int>(topologies.all().size())};
        for (auto& [name, free] : made.free) {
            free = view.filters().unrequested(nodes.size(), name);
        }
        for (const auto& [key, number] : topologies.all()) {
            const auto value = node.labels.find(key);
            made.domains[number] = value ? static_cast<int>(domains(*value)) : -1;
        }
        nodes.push_back(std::move(made));
    }
    return migration::pack(vms, nodes);
}

}  // namespace scout::preflight
