// SPDX-License-Identifier: Apache-2.0
// A node is healthy if it is ready, its other conditions are good, and virt-handler works on it.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/node_facts.h"
#include "assess/vm_facts.h"
#include "base/text/shell_word.h"
#include "cluster/placement/target_conditions.h"
#include "cluster/platform/upgrade_failures.h"
#include "cluster/source/collection.h"
#include "cluster/source/dump.h"
#include "kube/objects/meta.h"
#include "kube/objects/node.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

constexpr std::string_view out_of_service = "node.kubernetes.io/out-of-service";

using NodesByName = std::map<std::string_view, NodeFacts>;

void add_vms_to_nodes(const Facts& facts, NodesByName& nodes) {
    std::set<std::string_view> starting;  // UIDs of VMIs
    for (const auto& vmi : facts.records().vmis) {
        const bool has_ended = kube::is_final_phase(vmi.phase.view());
        if (!vmi.node.empty() && (!has_ended || vmi.deletion)) {
            nodes[vmi.node.view()].vmis.push_back(&vmi);
        } else if (!has_ended) {
            starting.insert(vmi.meta.uid);
        }
    }
    for (const auto& pod : facts.records().launchers) {
        if (!pod.node.empty() && !pod.is_final() && starting.contains(pod.vmi_uid)) {
            nodes[pod.node.view()].starts_vm = true;
        }
    }
}

NodesByName index_nodes(const Facts& facts) {
    NodesByName nodes;
    for (const auto& node : facts.records().nodes) {
        nodes[node.meta.name].node = &node;
    }
    add_vms_to_nodes(facts, nodes);
    for (const auto& pod : facts.records().handlers) {
        if (!pod.node.empty() && is_beside_kubevirt(facts, pod)) {
            nodes[pod.node.view()].handlers.push_back(&pod);
        }
    }
    const auto& objects = facts.dump().objects;
    for (const auto& node : objects.nodes) {
        nodes[node.meta.name].labelled = &node;
    }
    if (objects.scheduling) {
        for (const auto& pod : objects.scheduling->pods) {
            if (const auto node = nodes.find(pod.pod.node); node != nodes.end() && !pod.final) {
                node->second.pods.push_back(&pod);
            }
        }
    }
    for (auto& [name, node] : nodes) {
        node.all = &facts;
        node.name = name;
    }
    return nodes;
}

Problem removed_node(const NodeFacts& node) {
    return {
        .code = Code::node_lost,
        .cause = "node-removed",
        .summary = "a deleted Node object that still has VMs",
        .text =
            "The Node object is gone, but VMIs still name it. Kubernetes deletes their "
            "pods, and KubeVirt can then restart the VMs on other nodes.",
        .remedy = {
            .text =
                "make sure that the machine is off, because otherwise its VMs can run twice; if "
                "the VMIs remain, check virt-controller",
            .actions = {
                remedy::kubectl("get vmi -A -l kubevirt.io/nodeName=" + shell_word(node.name))}}};
}

/// KubeVirt fails a VMI only when its pod has ended or is gone, and only the kubelet confirms that.
Problem lost_node(const NodeFacts& node, const kube::Condition& ready) {
    const bool responds = ready.status == "False";
    Problem problem{
        .code = Code::node_lost,
        .cause = responds ? "not-ready" : "unreachable",
        .summary = responds ? "a node that is not ready" : "a node that does not respond",
        .text = fmt::format("The node has {}{}. Its VMs may still run there, so KubeVirt does not "
                            "restart them on other nodes until their pods have ended.",
                            responds ? "not been ready" : "not responded",
                            node.all->duration_since(time_of(ready))),
        .remedy =
            {.text =
                 "bring the node back, or make sure that it is powered off and only then mark it "
                 "as "
                 "out of service; if it is still on, its VMs can run twice and corrupt their disks",
             .actions = {node.change(
                 "taint", fmt::format("{}=nodeshutdown:NoExecute", out_of_service), true)}},
        .since = time_of(ready),
        .evidence = {quote("the node", ready)}};
    if (responds) {
        problem.remedy.text =
            "repair what the kubelet reports, because the node is on and its VMs can run twice if "
            "you mark it as out of service; if it cannot be repaired, power it off first";
        problem.remedy.actions = {node.describe()};
    }
    if (node.taint(out_of_service) != nullptr) {
        problem.cause = "out-of-service";
        problem.summary = "a node that is out of service and still has VMs";
        problem.remedy.text =
            "make sure that the node is powered off, because otherwise its VMs can run twice; if "
            "their pods remain, check kube-controller-manager and the pods' tolerations";
        problem.remedy.actions = {
            remedy::kubectl("get pods -A --field-selector spec.nodeName=" + shell_word(node.name))};
    }
    return problem;
}

/// The time of a plain dump is its latest heartbeat. Without a ready node, that is the outage's
/// start.
bool has_clock_stopped(const Facts& facts) {
    return !cluster::has_whole_lists(facts.dump()) &&
           std::ranges::none_of(facts.records().nodes, [](const kube::NodeRecord& each) {
               return kube::is_true(kube::find_condition(each.conditions, "Ready"));
           });
}

void assess_unready_node(const NodeFacts& node, const kube::Condition& ready, Subject& out) {
    out.status = ready.status == "False" ? "not-ready" : "unreachable";
    const auto since = time_of(ready);
    const bool may_reboot = !node.has_vms() && node.node->unschedulable;
    if (!node.all->is_overdue(since, may_reboot ? usual::reboot : usual::reaction) &&
        !has_clock_stopped(*node.all)) {
        set_changing(out);
    } else if (node.has_vms()) {
        out.add(lost_node(node, ready));
    } else {
        out.add({.code = Code::node_unhealthy,
                 .cause = "not-ready",
                 .summary = "a node without VMs that is not ready",
                 .text = fmt::format("The node has not been ready{}. It has no VMs.",
                                     node.all->duration_since(since)),
                 .remedy = {.text = "bring the node back, or delete it if the machine is gone",
                            .actions = {node.describe()}},
                 .since = since,
                 .evidence = {quote("the node", ready)}});
    }
}

void assess_node_condition(const NodeFacts& node, const kube::Condition& condition, Subject& out) {
    const auto type = condition.type.view();
    // GKE sets SysctlChanged on healthy nodes.
    if (type == "SysctlChanged" ||
        condition.status.view() == (cluster::is_good_when_true(type) ? "True" : "False")) {
        return;
    }
    const auto since = time_of(condition);
    Problem problem{.code = Code::node_unhealthy,
                    .cause = "condition",
                    .summary = "a node condition that is not a known good one",
                    .text = fmt::format("The node has had the condition {}={}{}.", type,
                                        condition.status.view(), node.all->duration_since(since)),
                    .remedy = {.text = "repair what the condition's message names",
                               .actions = {node.describe()}},
                    .since = since,
                    .evidence = {quote("the node", condition)}};
    if (kube::is_true(&condition) &&
        (type == "MemoryPressure" || type == "DiskPressure" || type == "PIDPressure")) {
        problem.code = Code::node_under_pressure;
        problem.cause = "pressure";
        problem.summary = "a node under pressure";
        problem.remedy.text = "free the resource, or migrate VMs off the node";
        problem.root = out.id;  // `check` reports pressure together with the agents' signals.
    } else if (!node.all->is_overdue(since, usual::reaction)) {
        set_changing(out);
        return;
    } else if (type == "NetworkUnavailable") {
        problem.cause = "network-unavailable";
        problem.summary = "a node without a working pod network";
        problem.remedy.text = "repair the network plugin on the node";
    }
    out.add(std::move(problem));
}

void assess_ready_node(const NodeFacts& node, Subject& out) {
    out.status = node.node->unschedulable ? "cordoned" : "ready";
    for (const auto& condition : node.node->conditions) {
        assess_node_condition(node, condition, out);
    }
    if (const auto* taint = node.taint(out_of_service)) {
        out.add(
            {.code = Code::node_unhealthy,
             .cause = "out-of-service",
             .summary = "a running node that is marked as out of service",
             .text = "The node is ready, but is marked as out of service. It gets no pods.",
             .remedy =
                 {.text = "make sure that none of its former VMs still runs on it, then remove the "
                          "taint",
                  .actions = {node.change("taint", fmt::format("{}-", out_of_service))}},
             .since = taint->added});
    }
}

/// What the whole input shows.
struct NodeContext {
    bool has_all_nodes = false;
    bool has_all_handlers = false;
    Budgets exhausted_budgets;
    std::optional<cluster::UpgradeHold> failed_job;
};

NodeContext node_context(const Facts& facts, const NodesByName& nodes) {
    const auto may_be_pod = [](const cluster::LeftOut& each) {
        return each.loss != cluster::Loss::none && (each.kind.empty() || each.kind == "Pod");
    };
    const auto has_handler = [](const auto& each) { return !each.second.handlers.empty(); };
    // A dump of all of KubeVirt's namespace has virt-api too. Others may have a single
    // virt-handler.
    const bool has_api =
        std::ranges::any_of(facts.records().system_pods,
                            [](const kube::PodRecord& pod) { return pod.role == "virt-api"; });
    return {.has_all_nodes = facts.has_all("Node") && cluster::has_whole_lists(facts.dump()),
            .has_all_handlers = shows_all_components(facts) ||
                                (has_api && std::ranges::any_of(nodes, has_handler) &&
                                 std::ranges::none_of(facts.dump().left_out, may_be_pod)),
            .exhausted_budgets = exhausted_budgets(facts),
            .failed_job = cluster::failed_upgrade_job(facts.dump().objects)};
}

Problem stopped_upgrade(const cluster::UpgradeHold& job) {
    Problem problem{.cause = std::string{job.cause},
                    .summary = "an upgrade job that has failed",
                    .remedy = job.fix(),
                    .evidence = {job.text}};
    problem.code = Code::drain_held;
    problem.text = fmt::format("Harvester's upgrade has stopped at {}.", job.text);
    problem.remedy.text =
        "read the job's log, and remove the cause of its error before the upgrade goes on";
    return problem;
}

void assess_node(const NodeFacts& node, const NodeContext& context, Roots& roots, Subject& out) {
    const auto* ready =
        node.node == nullptr ? nullptr : kube::find_condition(node.node->conditions, "Ready");
    if (node.node == nullptr) {
        out.status = "removed";
        out.add(removed_node(node));
    } else if (ready != nullptr && !kube::is_true(ready)) {
        assess_unready_node(node, *ready, out);
    } else {
        assess_ready_node(node, out);
        if (!assess_handler(node, context.has_all_handlers, out)) {
            roots.without_handler.emplace(node.name, out.id);
        }
        assess_selectors(node, out);
        if (context.failed_job && context.failed_job->node == node.name) {
            out.add(stopped_upgrade(*context.failed_job));
        } else {
            assess_drain(node, context.exhausted_budgets, out);
        }
        if (ready == nullptr && out.problems.empty()) {
            out.state = State::unknown;
            out.status = "unknown";
            out.missing = "the node's Ready condition";
        }
        return;
    }
    if (out.state == State::problem) {
        roots.lost_nodes.emplace(node.name, out.id);
    }
}

}  // namespace

const kube::Taint* NodeFacts::taint(std::string_view key) const {
    const auto found = std::ranges::find_if(
        node->taints, [key](const kube::Taint& each) { return each.key.view() == key; });
    return found == node->taints.end() ? nullptr : &*found;
}

remedy::Inspect NodeFacts::describe() const {
    return remedy::kubectl("describe node " + shell_word(name));
}

remedy::Run NodeFacts::change(std::string_view verb, std::string_view rest,
                              bool ends_guests) const {
    return {.arguments = fmt::format("{} node {} {}", verb, shell_word(name), rest),
            .ends_guests = ends_guests};
}

void assess_nodes(const Facts& facts, Roots& roots, std::vector<Subject>& out) {
    const auto nodes = index_nodes(facts);
    const auto context = node_context(facts, nodes);
    for (const auto& [name, node] : nodes) {
        if (node.node != nullptr || (context.has_all_nodes && !node.vmis.empty())) {
            Subject subject{
                .kind = Kind::node, .id = fmt::format("node/{}", name), .state = State::healthy};
            assess_node(node, context, roots, subject);
            out.push_back(std::move(subject));
        }
    }
}

}  // namespace scout::assess
