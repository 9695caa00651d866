// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/pod_affinity.h"

#include <algorithm>

namespace scout::migration::scheduling {
namespace {

/// "zone=a"
std::string place_text(const Node& node, std::string_view topology) {
    const auto found = node.labels.find(topology);
    return found ? pair_text(topology, *found) : std::string{topology};
}

/// What cannot be read, or asks for what was not told.
void check(const Cluster& cluster, const PodTerm& term, const Pod& owner, Findings& out) {
    for (const auto* selector : {&term.pods, &term.space_labels}) {
        if (const auto fault = *selector ? fault_of(**selector) : std::nullopt) {
            leave_open(out, "an affinity term cannot be read: " + *fault, {"affinity"});
        }
    }
    if (term.space_labels && !term.space_labels->empty() && !cluster.spaces) {
        leave_open(out,
                   "pod affinity of " + owner.space + "/" + owner.name +
                       " selects namespaces by label, and the namespace labels are not known",
                   {"namespaceSelector"});
    }
}

}  // namespace

Findings open_by_others(const Cluster& cluster) {
    Findings out;
    for (const auto& pod : cluster.pods) {
        for (const auto& term : pod->anti_affinity) {
            if (out.empty()) {
                check(cluster, term, *pod, out);
            }
        }
    }
    return out;
}

PodAffinity::PodAffinity(const Cluster& cluster, const PodIndex& pods, const Findings& of_others,
                         const Pod& pod)
    : cluster_(cluster), pod_(pod) {
    for (const auto* terms : {&pod.affinity, &pod.anti_affinity}) {
        for (const auto& term : *terms) {
            check(cluster, term, pod, open_);
        }
    }
    if (open_.empty()) {
        open_ = of_others;
    }
    count(pods);
}

void PodAffinity::count_in(Places& places, const Node* node, const PodTerm& term) {
    if (const auto value = node == nullptr ? std::nullopt : node->labels.find(term.topology)) {
        ++places[term.topology][*value];
    }
}

std::int64_t PodAffinity::pods_at(const Places& places, const Node& node,
                                  std::string_view topology) {
    const auto values = places.find(topology);
    const auto value = values == places.end() ? std::nullopt : node.labels.find(topology);
    if (!value) {
        return 0;
    }
    const auto found = values->second.find(*value);
    return found == values->second.end() ? 0 : found->second;
}

/// The namespace and the labels of the other are what the term of the owner asks for.
bool PodAffinity::chooses(const PodTerm& term, const Pod& owner, const Pod& other) const {
    if (!term.pods || !matches(*term.pods, other.labels) ||
        (&owner != &other && (owner.replaces(other) || other.replaces(owner)))) {
        return false;
    }
    if (term.spaces.empty() && !term.space_labels) {
        return owner.space == other.space;
    }
    if (std::find(term.spaces.begin(), term.spaces.end(), other.space) != term.spaces.end()) {
        return true;
    }
    return term.space_labels && matches(*term.space_labels, labels_of_space(other.space));
}

/// Of one that was not told, none.
const Labels& PodAffinity::labels_of_space(const std::string& space) const {
    static const Labels none;
    if (!cluster_.spaces) {
        return none;
    }
    const auto found = cluster_.spaces->find(space);
    return found == cluster_.spaces->end() ? none : found->second;
}

bool PodAffinity::chosen_by_all(const Pod& other) const {
    return !pod_.affinity.empty() &&
           std::all_of(pod_.affinity.begin(), pod_.affinity.end(),
                       [this, &other](const PodTerm& term) { return chooses(term, pod_, other); });
}

void PodAffinity::count(const PodIndex& pods) {
    for (const auto& [owner, term] : pods.terms_against(pod_)) {
        if (owner->node != nullptr && chooses(*term, *owner->pod, pod_)) {
            count_in(avoiding_, owner->node, *term);
        }
    }
    for (const auto& term : pod_.anti_affinity) {
        for (const auto* other : pods.pods_for(term, pod_)) {
            if (other->node != nullptr && chooses(term, pod_, *other->pod)) {
                count_in(avoided_, other->node, term);
            }
        }
    }
    if (pod_.affinity.empty()) {
        return;
    }
    for (const auto* other : pods.pods_for(pod_.affinity.front(), pod_)) {
        if (chosen_by_all(*other->pod)) {
            for (const auto& term : pod_.affinity) {
                count_in(wanted_, other->node, term);
            }
        }
    }
}

/// Where no pod at all is what it wants to be with, and it is that itself, it may be the first.
void PodAffinity::judge_affinity(const Node& node, Findings& out) const {
    std::vector<std::string> missing;
    for (const auto& term : pod_.affinity) {
        if (!node.labels.contains(term.topology)) {
            refuse(
                out, ReasonCode::pod_affinity,
                "the node has no label " + term.topology + ", the topology key of the pod affinity",
                {term.topology});
            return;
        }
        if (pods_at(wanted_, node, term.topology) == 0) {
            missing.push_back(term.topology);
        }
    }
    if (!missing.empty() && !(wanted_.empty() && chosen_by_all(pod_))) {
        refuse(out, ReasonCode::pod_affinity,
               "pod affinity: no matching pod runs in " + place_text(node, missing.front()),
               missing);
    }
}

void PodAffinity::add_shape(std::string& shape) const {
    for (const auto& term : pod_.affinity) {
        add_to_shape(shape, term.topology);
    }
    shape += wanted_.empty() && chosen_by_all(pod_) ? 'f' : '-';
    shape += open_.empty() ? '-' : 'o';
}

void PodAffinity::add_domains(std::vector<Domain>& out) const {
    for (const auto* places : {&wanted_, &avoided_, &avoiding_}) {
        for (const auto& [key, values] : *places) {
            for (const auto& each : values) {
                out.push_back({.key = key, .value = each.first});
            }
        }
    }
    for (const auto& term : pod_.affinity) {
        out.push_back({.key = term.topology, .value = std::nullopt});
    }
}

void PodAffinity::add_marks(const Topologies& topologies, NodeMarks& marks) const {
    for (const auto* places : {&avoided_, &avoiding_}) {
        for (const auto& [key, values] : *places) {
            for (const auto& each : values) {
                for (const auto node : topologies.nodes_in({key, each.first})) {
                    marks[node] |= mark::avoided;
                }
            }
        }
    }
    for (const auto& term : pod_.affinity) {
        NodeMarks unwanted(marks.size(), mark::unwanted);
        if (const auto values = wanted_.find(term.topology); values != wanted_.end()) {
            for (const auto& each : values->second) {
                for (const auto node : topologies.nodes_in({term.topology, each.first})) {
                    unwanted[node] = 0;
                }
            }
        }
        for (std::size_t i = 0; i < marks.size(); ++i) {
            marks[i] |= unwanted[i];
        }
    }
}

void PodAffinity::judge(const Node& node, Findings& out) const {
    for (const auto& each : open_) {
        add(out, each);
    }
    judge_affinity(node, out);
    for (const auto& term : pod_.anti_affinity) {
        if (pods_at(avoided_, node, term.topology) > 0) {
            refuse(out, ReasonCode::pod_anti_affinity,
                   "pod anti-affinity: a matching pod runs in " + place_text(node, term.topology),
                   {term.topology});
        }
    }
    for (const auto& [key, values] : avoiding_) {
        if (const auto pods = pods_at(avoiding_, node, key); pods > 0) {
            refuse(out, ReasonCode::pod_anti_affinity,
                   "pod anti-affinity: " + std::to_string(pods) +
                       (pods == 1 ? " pod in " : " pods in ") + place_text(node, key) +
                       " cannot run with the VM",
                   {std::string{key}});
        }
    }
}

}  // namespace scout::migration::scheduling
