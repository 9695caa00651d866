// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/blockers.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/model/name_list.h"
#include "cluster/model/node_state.h"
#include "migration/placement/cheapest_change.h"

namespace scout::rehearsal {
namespace {

/// One line for the nodes that have the same first reason.
std::vector<std::string> grouped_reasons(const migration::Placement& placement) {
    constexpr std::size_t most_lines = 5;
    std::map<std::string, std::vector<std::string>> nodes;
    for (const auto& [node, answer] : placement.nodes) {
        if (!answer.reasons.empty()) {
            nodes[answer.reasons.front().text].push_back(node);
        }
    }
    std::vector<std::string> out;
    out.reserve(nodes.size());
    for (const auto& [text, names] : nodes) {
        out.push_back(fmt::format("{}: {}", cluster::first_names(names, 3), text));
    }
    std::ranges::sort(out);
    if (const auto lines = out.size(); lines > most_lines) {
        out.resize(most_lines);
        out.push_back(fmt::format("other nodes have {} more reasons", lines - most_lines));
    }
    if (out.empty()) {
        out.emplace_back("there is no other node");
    }
    return out;
}

/// The least memory or CPU to free on a node that lacks nothing else. Empty: there is no such node.
std::string capacity_fix(const State& state, const scheduling::Pod& pod,
                         const migration::Placement& placement) {
    std::string best;
    auto least = std::numeric_limits<double>::max();
    for (const auto& [name, answer] : placement.nodes) {
        const auto& [node, use] = state.nodes()[state.model().node_index(name)];
        const auto& allocatable = node->allocatable;
        const auto& reasons = answer.reasons;
        if (!allocatable || reasons.size() != 1 ||
            reasons[0].code != migration::ReasonCode::resources || reasons[0].keys.empty()) {
            continue;
        }
        const auto& resource = reasons[0].keys[0];
        const auto asked = scheduling::amount_of(pod.requests, resource);
        const auto all = scheduling::amount_of(*allocatable, resource);
        if ((resource != "memory" && resource != "cpu") || asked > all || all == 0) {
            continue;
        }
        const auto lacking =
            static_cast<double>(scheduling::amount_of(use.requested, resource) - (all - asked));
        if (const auto part = lacking / static_cast<double>(all); part < least) {
            constexpr double gib = 1U << 30U;
            least = part;
            best = resource == "cpu" ? fmt::format("free {}m of CPU on {}", lacking, name)
                                     : fmt::format("free {} GiB of memory on {}",
                                                   std::ceil(lacking / gib * 10) / 10, name);
        }
    }
    return best;
}

/// The labels of the pod's node selector that a node lacks, if it lacks nothing else. Labels that
/// KubeVirt or Kubernetes sets describe the node, so adding them is no fix.
std::string label_fix(const State& state, const scheduling::Pod& pod,
                      const migration::Placement& placement) {
    const auto wanted = cluster::plain_labels(pod.node_selector);
    for (const auto& [name, answer] : placement.nodes) {
        const auto& labels = state.nodes()[state.model().node_index(name)].node->labels;
        bool helps = std::ranges::all_of(answer.reasons, [](const auto& reason) {
            return reason.code == migration::ReasonCode::selector;
        });
        std::vector<std::string> lacking;
        for (const auto& [key, value] : wanted) {
            if (labels.find(key) != value) {
                helps = helps && !migration::is_of_kubevirt(key) &&
                        key.find("kubernetes.io/") == std::string::npos;
                lacking.push_back(migration::pair_text(key, value));
            }
        }
        if (helps && !lacking.empty()) {
            return fmt::format("label {} with {}, or remove that from the VM's node selector", name,
                               fmt::join(lacking, ", "));
        }
    }
    return {};
}

}  // namespace

Blocker explain_no_node(const State& state, std::size_t workload, std::size_t source) {
    const auto& model = state.model();
    const auto& one = model.workloads()[workload];
    auto answers = state.answers(workload);
    migration::Placement placement;
    std::string drained_too;
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (!state.is_closed(i)) {
            placement.nodes.push_back(
                {.node = model.node_name(i), .comparison = std::move(answers[i])});
        } else if (i != source && answers[i].verdict == migration::Verdict::can) {
            drained_too = model.node_name(i);
        }
    }
    Blocker out{.vmi = one.name,
                .node = model.node_name(source),
                .reasons = grouped_reasons(placement),
                .fix = capacity_fix(state, *one.next, placement)};
    if (!drained_too.empty()) {
        if (placement.nodes.empty()) {
            out.reasons.clear();
        }
        out.reasons.push_back(drained_too + ": the node is drained at the same time");
        out.fix = fmt::format("drain {} and {} in separate steps", out.node, drained_too);
    }
    if (out.fix.empty()) {
        out.fix = label_fix(state, *one.next, placement);
    }
    if (out.fix.empty()) {
        out.fix = migration::cheapest_change(placement).value_or("");
    }
    return out;
}

std::string explain_node(const State& state, std::size_t workload, std::size_t node) {
    const auto answers = state.answers(workload);
    const auto& reasons = answers[node].reasons;
    return fmt::format("{}: {}", state.model().node_name(node),
                       reasons.empty() ? "the node could not be checked" : reasons.front().text);
}

void Unknowns::add(const std::string& subject, const std::string& reason) {
    subjects_[reason].insert(subject);
}

std::map<std::string, std::vector<std::string>> Unknowns::by_subject() const {
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& [reason, names] : subjects_) {
        for (const auto& name : names) {
            out[name].push_back(reason);
        }
    }
    return out;
}

void Unknowns::append_to(std::vector<std::string>& sentences) const {
    for (const auto& [reason, names] : subjects_) {
        sentences.push_back(
            fmt::format("{}: {}", cluster::first_names({names.begin(), names.end()}, 3), reason));
    }
}

}  // namespace scout::rehearsal
