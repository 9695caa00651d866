// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/blockers.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/model/name_list.h"
#include "cluster/scheduler/vm_networks.h"
#include "rehearsal/causes.h"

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

std::string_view refusal_cause(const migration::Reason& reason) {
    using migration::ReasonCode;
    const auto is_of_node_state = [](const std::string& key) {
        return key.starts_with("node.kubernetes.io/");
    };
    if (reason.rule == cluster::missing_network_rule) {
        return cluster::missing_network_rule;
    }
    if (reason.code == ReasonCode::unschedulable && reason.keys.empty()) {
        return "cordoned";
    }
    if (reason.code == ReasonCode::taint && std::ranges::any_of(reason.keys, is_of_node_state)) {
        return "unavailable";
    }
    if (reason.code == ReasonCode::resources && !reason.keys.empty() &&
        reason.keys.front().find('/') != std::string::npos) {
        return "device";
    }
    return cause_of_refusal(reason.code);
}

/// Finds the node that needs the smallest change, and takes its hardest cause.
void take_nearest(const migration::Placement& placement, Blocker& out) {
    // Each is harder to change than all those before it.
    constexpr auto causes = std::to_array<std::string_view>(
        {"cordoned", "capacity", "taint", "pod-affinity", "selector", "device", "volume",
         "stale-selector", "cpu", "unavailable", "platform", "not-migratable", "missing-network"});
    auto least = std::numeric_limits<unsigned>::max();
    out.cause = placement.nodes.empty() ? "no-other-node" : "unavailable";
    for (const auto& [node, answer] : placement.nodes) {
        unsigned cost = 0;
        for (const auto& reason : answer.reasons) {
            if (reason.code != migration::ReasonCode::not_comparable) {
                cost |= 1U << (std::ranges::find(causes, refusal_cause(reason)) - causes.begin());
            }
        }
        if (cost != 0 && cost < least) {
            least = cost;
            out.nearest = node;
            out.cause = causes.at(static_cast<std::size_t>(std::bit_width(cost)) - 1);
        }
    }
    // A label on that node would not be enough.
    if (out.cause == "selector" && !std::has_single_bit(least)) {
        out.nearest.clear();
    }
}

}  // namespace

bool has_pinning_affinity(const Model& model, const Workload& vm) {
    const auto* wishes = model.view().index().wishes_of(*vm.vmi);
    if (wishes == nullptr || !wishes->pod.node_terms || wishes->pod.node_terms->size() != 1) {
        return false;
    }
    const auto& term = wishes->pod.node_terms->front();
    if (term.expressions.size() + term.fields.size() != 1) {
        return false;
    }
    const auto& only = term.fields.empty() ? term.expressions.front() : term.fields.front();
    return only.op == "In" && only.values.size() == 1 &&
           (only.key == hostname_label || only.key == "metadata.name");
}

std::string obstacle_cause(const Workload& vm) {
    if (!vm.stop_cause.empty()) {
        return std::string{vm.stop_cause};
    }
    const bool shuts_down = vm.in_drain == cluster::InDrain::shut_down;
    std::string_view main;
    for (const auto& name : vm.obstacle_names) {
        const auto cause = cause_of_obstacle(name);
        const bool lasts = cause_of(cause).is_not_migratable;
        // Shared storage does not help a VM that also has a device.
        if (main.empty() ? lasts || !shuts_down : main == "rwo-disk" && lasts) {
            main = cause;
        }
    }
    if (main == "rwo-disk" && vm.vmi->traits.unshared_host_disk &&
        vm.vmi->traits.unshared_claims.empty()) {
        return "host-disk";
    }
    if (!main.empty()) {
        return std::string{main};
    }
    if (shuts_down) {
        return vm.strategy == "None" ? "no-strategy" : "not-migratable";
    }
    return vm.in_drain == cluster::InDrain::awaited ? "external-strategy" : "not-migratable";
}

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
                .fix = {}};
    take_nearest(placement, out);
    if (!drained_too.empty()) {
        if (placement.nodes.empty()) {
            out.reasons.clear();
        }
        out.reasons.push_back(drained_too + ": the node is drained at the same time");
        out.cause = "same-step";
        out.fix = fmt::format("drain {} and {} in separate steps", out.node, drained_too);
    } else if (one.vmi != nullptr && model.node_count() > 1 &&
               (one.vmi->node_selector.contains(hostname_label) ||
                has_pinning_affinity(model, one))) {
        out.cause = "pinned";
    } else if (out.cause == "volume" && one.disks != nullptr) {
        out.cause = disk_move_cause;
    } else if (out.cause == "capacity") {
        out.fix = capacity_fix(state, *one.next, placement);
    }
    if (out.fix.empty()) {
        out.fix = general_fix(out.cause);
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

void Unknowns::append_to(std::vector<std::string>& sentences, UnknownSubjects* subjects) const {
    for (const auto& [reason, names] : subjects_) {
        sentences.push_back(
            fmt::format("{}: {}", cluster::first_names({names.begin(), names.end()}, 3), reason));
        if (subjects != nullptr) {
            (*subjects)[sentences.back()].assign(names.begin(), names.end());
        }
    }
}

}  // namespace scout::rehearsal
