// SPDX-License-Identifier: Apache-2.0
#include "check/passing_blockers.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/evaluation.h"
#include "check/findings.h"
#include "cluster/model/name_list.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/objects/node.h"
#include "migration/labels/labels.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/shutdown_harm.h"

namespace scout::check {
namespace {

std::vector<std::string> restarting_nodes(const Evaluation& input) {
    std::vector<std::string> out;
    for (const auto& subject : input.assessment().subjects) {
        if (subject.kind == assess::Kind::node && is_restarting(subject)) {
            out.emplace_back(subject.name());
        }
    }
    return out;
}

/// The evidence for each subject that blocks the drain, or that the drain would harm.
auto held_subjects(const rehearsal::Rehearsal& drain) {
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& blocker : drain.blockers) {
        out.emplace(subject_of(blocker), blocker.reasons);
    }
    for (const auto& shutdown : drain.shutdowns) {
        if (shutdown.forced || rehearsal::harms_disk(shutdown)) {
            out.emplace("vmi/" + shutdown.vmi, shutdown.evidence);
        }
    }
    return out;
}

constexpr auto restart_taints = std::to_array<std::string_view>(
    {"node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready",
     "node.kubernetes.io/network-unavailable", "node.cilium.io/agent-not-ready"});

void finish_restart(kube::Node& node) {
    std::erase_if(node.taints, [](const kube::Taint& taint) {
        return std::ranges::any_of(restart_taints,
                                   [&taint](std::string_view key) { return taint.key == key; });
    });
    std::erase_if(node.conditions,
                  [](const auto& condition) { return condition.type == "NetworkUnavailable"; });
    for (auto& condition : node.conditions) {
        if (condition.type == "Ready") {
            condition.status = SharedText{std::string_view{"True"}};
        } else if (condition.status == "Unknown" && condition.type.view().ends_with("Pressure")) {
            condition.status = SharedText{std::string_view{"False"}};
        }
    }
    if (node.labels.contains(migration::label::schedulable)) {
        node.labels = node.labels.with({{migration::label::schedulable, "true"}});
    }
}

cluster::Objects after_restarts(cluster::Objects objects, const std::vector<std::string>& nodes) {
    for (auto& node : objects.nodes) {
        if (std::ranges::count(nodes, node.meta.name) > 0) {
            finish_restart(node);
        }
    }
    for (auto& pod : objects.components) {
        if (pod.component == kube::Component::handler &&
            std::ranges::count(nodes, pod.node.view()) > 0) {
            pod.stopped = false;
            pod.running = true;
        }
    }
    return objects;
}

}  // namespace

std::string subject_of(const rehearsal::Blocker& blocker) {
    return blocker.object.value_or(blocker.pod ? "pod/" + *blocker.pod : "vmi/" + blocker.vmi);
}

PassingBlockers::PassingBlockers(const Evaluation& input)
    : nodes_(restarting_nodes(input)), present_(&input.drain()) {
    if (nodes_.empty()) {
        return;
    }
    const rehearsal::Options options{.choices = input.choices,
                                     .propose_order = false,
                                     .missing = input.missing,
                                     .commands = input.commands};
    auto later =
        rehearsal::rehearse(after_restarts(input.dump.objects, nodes_), options, input.map);
    if (!later) {
        return;
    }
    evidence_ = held_subjects(*present_);
    for (const auto& [subject, evidence] : held_subjects(*later)) {
        evidence_.erase(subject);
    }
    later_ = std::move(*later);
}

void PassingBlockers::report(Findings& out) const {
    for (const auto& [subject, evidence] : evidence_) {
        out.add({.code = assess::Code::not_checked,
                 .cause = "node-restarting",
                 .summary = "a drain that waits for a restarting node",
                 .text = fmt::format("It blocks a drain until {} {} ready again.",
                                     cluster::first_names(nodes_, 3),
                                     nodes_.size() == 1 ? "is" : "are"),
                 .remedy = {.text = "check again in a few minutes"},
                 .evidence = evidence},
                subject);
    }
}

}  // namespace scout::check
