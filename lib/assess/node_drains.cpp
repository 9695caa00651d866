// SPDX-License-Identifier: Apache-2.0
// What holds the drain of a node. A refused eviction leaves no trace in any object, so an old
// cordon is the only sign of the drain. Launchers are assessed with their VMs.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/node_facts.h"
#include "assess/vm_facts.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"
#include "cluster/platform/operators.h"
#include "cluster/platform/upgrade_waits.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/remedy.h"
#include "migration/scheduler/label_selector.h"

namespace scout::assess {
namespace {

std::optional<WallTime> cordoned_since(const NodeFacts& node) {
    if (!node.node->unschedulable) {
        return std::nullopt;
    }
    if (const auto* taint = node.taint("node.kubernetes.io/unschedulable");
        taint != nullptr && taint->added) {
        return taint->added;
    }
    for (const auto* event : node.all->events_of("Node", node.node->meta)) {
        if (event->reason == "NodeNotSchedulable") {
            return event->at;
        }
    }
    return std::nullopt;
}

bool refuses_eviction(const cluster::DisruptionBudget& budget, const cluster::ScheduledPod& pod) {
    const bool is_exempt =
        pod.pending || (!pod.ready && cluster::lets_unready_go(budget, budget.allowed.value_or(0)));
    return !is_exempt && budget.meta.space == pod.meta.space && budget.pods &&
           migration::scheduling::matches(*budget.pods, pod.pod.labels);
}

/// A budget is often used up by another of its pods. More replicas would then fail in the same way.
void blame_unready_replica(const NodeFacts& node, const cluster::DisruptionBudget& budget,
                           Problem& problem) {
    const auto ns = budget.meta.space.view();
    for (const auto& each :
         cluster::guarding::in_namespace(node.all->dump().objects.scheduling->pods, ns)) {
        if (each.ready || each.final || each.deletion || each.pod.node == node.name ||
            !budget.pods || !migration::scheduling::matches(*budget.pods, each.pod.labels)) {
            continue;
        }
        const bool has_node = !each.pod.node.empty();
        problem.evidence.front() += fmt::format(" while its pod {} {}", each.meta.name,
                                                has_node ? "is not ready" : "has no node");
        problem.remedy = {
            .text = fmt::format("{} the pod {}", has_node ? "repair" : "find a node for",
                                each.meta.name),
            .actions = {remedy::kubectl("describe pod " + kubectl_name(each.meta))}};
        const auto* record =
            cluster::guarding::named(node.all->records().system_pods, ns, each.meta.name);
        if (record != nullptr && !record->role.empty()) {
            problem.remedy.text +=
                ": " + pod_problem(*node.all, record->role.view(), *record).remedy.text;
        }
        return;
    }
}

std::optional<Problem> held_by_budget(const NodeFacts& node, const cluster::ScheduledPod& pod,
                                      const cluster::DisruptionBudget& budget) {
    Problem problem{
        .cause = "budget",
        .summary = "a PodDisruptionBudget that allows no disruption",
        .remedy = {.text = cluster::budget_fix(budget, &pod),
                   .actions = {remedy::kubectl("describe pdb " + kubectl_name(budget.meta))}},
        .evidence = {fmt::format("the eviction of pod {}, which PodDisruptionBudget {} refuses",
                                 cluster::full_name(pod.meta), budget.meta.name)}};
    const auto* known = cluster::operator_budget(budget);
    if (known == nullptr) {
        if (pod.ready) {
            blame_unready_replica(node, budget, problem);
        }
        return problem;
    }
    auto command =
        fmt::format("{} -n {}", known->owner->inspect, shell_word(pod.meta.space.view()));
    if (known->owner == &cluster::longhorn_operator) {
        // Longhorn keeps the budget while VMs on the node have its volumes attached.
        if (node.has_vms()) {
            return std::nullopt;
        }
        command += " -l longhornnode=" + shell_word(node.name);
    }
    problem.cause = known->owner->cause;
    problem.summary = known->owner->summary;
    problem.remedy.actions = {remedy::kubectl(command)};
    return problem;
}

std::optional<Problem> held_by_pod(const NodeFacts& node, const cluster::ScheduledPod& pod,
                                   const Budgets& exhausted) {
    if (pod.launcher || pod.controller == "DaemonSet" || pod.controller == "Node") {
        return std::nullopt;
    }
    if (!pod.deletion) {
        const auto budget = std::ranges::find_if(
            exhausted, [&pod](const auto* each) { return refuses_eviction(*each, pod); });
        return budget == exhausted.end() ? std::nullopt : held_by_budget(node, pod, **budget);
    }
    if (!node.all->is_overdue(pod.deletion, usual::start)) {
        return std::nullopt;
    }
    return Problem{
        .cause = "pod-terminating",
        .summary = "a pod that does not terminate",
        .remedy = {.text = "check the pod's finalizers and volumes, and the kubelet on the node",
                   .actions = {remedy::kubectl("describe pod " + kubectl_name(pod.meta))}},
        .evidence = {fmt::format("the end of pod {}, which has outlasted its grace period{}",
                                 cluster::full_name(pod.meta),
                                 node.all->duration_since(pod.deletion))}};
}

/// The drain has evicted KubeVirt's pods, and every node that could take them is down.
std::optional<Problem> held_by_lost_nodes(const NodeFacts& node, WallTime cordoned) {
    const auto& records = node.all->records();
    const kube::NodeRecord* lost = nullptr;
    for (const auto& each : records.nodes) {
        const auto* ready = kube::find_condition(each.conditions, "Ready");
        if (each.unschedulable) {
            continue;
        }
        if (ready == nullptr || kube::is_true(ready) ||
            !node.all->is_overdue(time_of(*ready), usual::reboot)) {
            return std::nullopt;
        }
        lost = &each;
    }
    const auto waits = [cordoned](const kube::PodRecord& pod) {
        return pod.role.view().starts_with("virt-") && pod.node.empty() && pod.creation >= cordoned;
    };
    if (lost == nullptr || std::ranges::none_of(records.system_pods, waits)) {
        return std::nullopt;
    }
    return Problem{
        .cause = "unavailable-node",
        .summary = "evicted pods that no ready node can take",
        .remedy = {.text = fmt::format(
                       "bring the node {} back; if its host is up, check that its kubelet "
                       "(rke2-agent or k3s-agent) runs and reaches the API server",
                       lost->meta.name),
                   .actions = {remedy::kubectl("describe node " + shell_word(lost->meta.name))}},
        .evidence = {
            fmt::format("a node for the evicted pods, but {} is not ready", lost->meta.name)}};
}

/// Adds one problem for each cause, with the evidence of all. `opening` ends with "waits for".
void add_held(std::vector<Problem> problems, const std::string& opening,
              std::optional<WallTime> since, Subject& out) {
    std::map<std::string, Problem> by_cause;
    for (auto& problem : problems) {
        if (const auto [first, is_new] = by_cause.try_emplace(problem.cause, problem); !is_new) {
            first->second.evidence.push_back(std::move(problem.evidence.front()));
        }
    }
    for (auto& [cause, problem] : by_cause) {
        problem.code = Code::drain_held;
        problem.text = fmt::format("{} {}.", opening, problem.evidence.front());
        problem.since = since;
        out.add(std::move(problem));
    }
}

void assess_upgrade_step(const NodeFacts& node, const cluster::ScheduledPod& job, Subject& out) {
    std::vector<Problem> problems;
    const auto holds = cluster::holds_of_stuck_step(node.all->dump().objects, job);
    problems.reserve(holds.size());
    for (const auto& hold : holds) {
        const auto* row = remedy::cause_row(remedy::Situation::drain, hold.cause);
        problems.push_back({.cause = std::string{hold.cause},
                            .summary = std::string{row->summary},
                            .remedy = hold.fix(),
                            .evidence = {hold.text}});
        // The fix stands for all objects of its cause, and the guard has reviewed only this one.
        if (holds.size() > 1) {
            problems.back().remedy.alternatives.clear();
        }
    }
    add_held(std::move(problems),
             fmt::format("Harvester's upgrade has been in the node's {} step{}. It waits for",
                         cluster::upgrade_step_of(job), node.all->duration_since(job.creation)),
             job.creation, out);
}

}  // namespace

Budgets exhausted_budgets(const Facts& facts) {
    Budgets exhausted;
    if (const auto& scheduling = facts.dump().objects.scheduling) {
        for (const auto& budget : scheduling->budgets) {
            if (budget.allowed.value_or(1) <= 0 && budget.pods &&
                !budget.pods->labels.contains("kubevirt.io/created-by")) {
                exhausted.push_back(&budget);
            }
        }
    }
    return exhausted;
}

void assess_drain(const NodeFacts& node, const Budgets& exhausted, Subject& out) {
    for (const auto* pod : node.pods) {
        if (!cluster::upgrade_step_of(*pod).empty()) {
            assess_upgrade_step(node, *pod, out);
            return;  // No pod is evicted while that job runs.
        }
    }
    const auto since = cordoned_since(node);
    if (!since || !node.all->is_overdue(since, usual::drain)) {
        return;
    }
    std::vector<Problem> problems;
    if (auto problem = held_by_lost_nodes(node, *since)) {
        problems.push_back(std::move(*problem));
    }
    for (const auto* pod : node.pods) {
        if (auto problem = held_by_pod(node, *pod, exhausted)) {
            problems.push_back(std::move(*problem));
        }
    }
    add_held(std::move(problems),
             fmt::format("The node has been cordoned{}. A drain waits for",
                         node.all->duration_since(since)),
             since, out);
}

}  // namespace scout::assess
