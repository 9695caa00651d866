// SPDX-License-Identifier: Apache-2.0
#include "check/passing_blockers.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/evaluation.h"
#include "cluster/model/name_list.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/objects/node.h"
#include "migration/labels/labels.h"
#include "rehearsal/causes.h"
#include "rehearsal/rehearsal.h"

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

/// Leaves out the VMs whose own specification is the cause, since no node changes that.
std::set<std::string> held_subjects(const rehearsal::Rehearsal& drain) {
    std::set<std::string> out;
    for (const auto& blocker : drain.blockers) {
        if (!rehearsal::cause_of(blocker.cause).is_own) {
            out.insert(subject_of(blocker));
        }
    }
    for (const auto& shutdown : drain.shutdowns) {
        if (shutdown.forced && !rehearsal::cause_of(shutdown.cause).is_own) {
            out.insert("vmi/" + shutdown.vmi);
        }
    }
    return out;
}

void finish_restart(kube::Node& node) {
    std::erase_if(node.taints, [](const kube::Taint& taint) {
        return taint.key == "node.kubernetes.io/unreachable" ||
               taint.key == "node.kubernetes.io/not-ready";
    });
    for (auto& condition : node.conditions) {
        if (condition.type == "Ready") {
            condition.status = SharedText{std::string_view{"True"}};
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

PassingBlockers::PassingBlockers(const Evaluation& input) : nodes_(restarting_nodes(input)) {
    if (nodes_.empty()) {
        return;
    }
    auto held = held_subjects(input.drain());
    if (held.empty()) {
        return;
    }
    const auto objects = after_restarts(input.dump.objects, nodes_);
    const auto later =
        rehearsal::rehearse(objects, {.choices = input.choices, .propose_order = false}, input.map);
    if (!later) {
        return;
    }
    for (const auto& blocker : later->blockers) {
        held.erase(subject_of(blocker));
    }
    for (const auto& shutdown : later->shutdowns) {
        held.erase("vmi/" + shutdown.vmi);
    }
    subjects_ = std::move(held);
}

assess::Problem PassingBlockers::problem(std::vector<std::string> evidence) const {
    return {.code = assess::Code::not_checked,
            .cause = "node-restarting",
            .summary = "a drain that waits for a restarting node",
            .text = fmt::format("It blocks a drain until the restart of {} is over.",
                                cluster::first_names(nodes_, 3)),
            .remedy = {.text = "check again when the restart is over"},
            .evidence = std::move(evidence)};
}

}  // namespace scout::check
