// SPDX-License-Identifier: Apache-2.0
// virt-handler on a node that is ready.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/node_facts.h"
#include "assess/vm_facts.h"
#include "base/text/shell_word.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "kube/objects/node.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

Problem missing_handler(const NodeFacts& node) {
    const auto space = kubevirt_namespace(*node.all);
    Problem problem{
        .cause = "virt-handler-missing",
        .summary = "a node without a virt-handler pod",
        .text = "The node has no virt-handler pod.",
        .remedy = {
            .text = "make spec.workloads of the KubeVirt object select the node, or repair "
                    "what keeps the DaemonSet from creating the pod",
            .actions = {remedy::kubectl(
                space.empty() ? "describe daemonset -A -l kubevirt.io=virt-handler"
                              : "describe daemonset virt-handler -n " + shell_word(space))}}};
    // Every DaemonSet's pod tolerates the taints of a cordon and of pressure.
    const auto taint = std::ranges::find_if(node.node->taints, [](const kube::Taint& each) {
        return each.effect != "PreferNoSchedule" &&
               !each.key.view().starts_with("node.kubernetes.io/");
    });
    if (taint != node.node->taints.end() && node.has_vms() &&
        !taint->key.view().starts_with("node-role.kubernetes.io/")) {
        problem.cause = "virt-handler-tainted";
        problem.summary = "a tainted node without a virt-handler pod";
        problem.remedy.text =
            "remove the node's taint, or tolerate it in spec.workloads of the KubeVirt object";
        problem.evidence = {
            fmt::format("the node has the taint {}:{}", taint->key.view(), taint->effect.view())};
        problem.remedy.actions = {
            node.change("taint", fmt::format("{}:{}-", shell_word(taint->key.view()),
                                             shell_word(taint->effect.view())))};
    }
    if (!node.has_vms()) {
        problem.remedy.text +=
            "; if the node is not meant for VMs, remove its label kubevirt.io/schedulable";
    }
    return problem;
}

/// What is wrong although the pod works, or is not in the input.
std::optional<Problem> silent_handler(const NodeFacts& node, const kube::PodRecord* pod) {
    const auto heartbeat = node.node->handler_heartbeat;
    const auto& label = node.node->schedulable;
    // The kubelet's heartbeat is the reference, because it comes from the same clock. Without the
    // label, virt-handler no longer belongs on the node.
    const bool is_stale = heartbeat && (pod != nullptr || !label.empty()) &&
                          node.node->heartbeat > *heartbeat + usual::heartbeat;
    if (!is_stale && (label.empty() || label == "true")) {
        return std::nullopt;
    }
    Problem problem{
        .code = Code::node_unhealthy,
        .cause = "not-schedulable",
        .summary = "a node that KubeVirt has marked as not schedulable",
        .text = fmt::format("The node has the label kubevirt.io/schedulable={}, so it gets no VMs.",
                            label.view()),
        .remedy = {
            .text = "read virt-handler's log; it sets the label once its device plugins have "
                    "registered with the kubelet",
            .actions = {pod == nullptr ? node.describe()
                                       : remedy::kubectl(fmt::format("logs {} -c virt-handler",
                                                                     kubectl_name(pod->meta)))}}};
    if (is_stale) {
        problem.cause = "stale-heartbeat";
        problem.summary = "a virt-handler that sends no heartbeat";
        problem.text = fmt::format("virt-handler has sent no heartbeat from the node{}.",
                                   node.all->duration_since(heartbeat));
        problem.remedy.text = "make sure that virt-handler runs and reaches the API server";
        problem.since = heartbeat;
    }
    return problem;
}

/// Whether the pod or the node has only just become ready, so that its label may lag behind.
bool has_just_started(const NodeFacts& node, const kube::PodRecord* pod) {
    const auto is_new = [&node](const kube::Condition* ready) {
        return ready != nullptr && !node.all->is_overdue(time_of(*ready), usual::reaction);
    };
    return is_new(kube::find_condition(node.node->conditions, "Ready")) ||
           (pod != nullptr && is_new(kube::find_condition(pod->conditions, "Ready")));
}

void add_handler_problem(const NodeFacts& node, Problem problem, Subject& out) {
    if (node.has_vms() && node.node->schedulable == "false") {
        problem.text +=
            " Do not restart the kubelet: it would reject the VMs' launchers, which select "
            "kubevirt.io/schedulable=true.";
    }
    out.add(std::move(problem));
}

}  // namespace

bool assess_handler(const NodeFacts& node, bool shows_absence, Subject& out) {
    const auto* pod = best_pod(*node.all, node.handlers);
    const auto health = pod == nullptr ? PodHealth::ended : health_of(*node.all, *pod);
    const bool is_missing =
        pod == nullptr && shows_absence && (node.has_vms() || !node.node->schedulable.empty());
    if (is_missing || (pod != nullptr && health <= PodHealth::failing)) {
        auto problem =
            is_missing ? missing_handler(node) : pod_problem(*node.all, "virt-handler", *pod);
        problem.code = node.has_vms() ? Code::kubevirt_unhealthy : Code::kubevirt_degraded;
        problem.text += " KubeVirt cannot start, migrate or stop VMs on this node.";
        add_handler_problem(node, std::move(problem), out);
        return false;
    }
    auto problem = silent_handler(node, pod);
    if (health == PodHealth::changing || (problem && has_just_started(node, pod))) {
        set_changing(out);
    } else if (problem) {
        add_handler_problem(node, std::move(*problem), out);
    }
    return true;
}

}  // namespace scout::assess
