// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/model/kubevirt_version.h"
#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/node_selection.h"
#include "migration/labels/labels.h"

namespace scout::doctor {
namespace {

/// A DaemonSet's pod names its node in an affinity until it is scheduled.
std::string node_of_agent(const Object& pod) {
    const auto node = text(pod, "/spec/nodeName");
    return !node.empty() ? node
                         : text(pod,
                                "/spec/affinity/nodeAffinity/"
                                "requiredDuringSchedulingIgnoredDuringExecution/"
                                "nodeSelectorTerms/0/matchFields/0/values/0");
}

bool is_node_down(const kube::Node& node) {
    const auto* ready = kube::find_condition(node.conditions, "Ready");
    return ready != nullptr && !kube::is_true(ready);
}

/// Whether a node without an agent pod in the input really has none.
bool has_agent_pods(const Installation& installation, Check& check) {
    if (!check.has_read("Pod")) {
        return false;
    }
    // Many dumps hold launcher pods only.
    if (!installation.input.live && installation.pods(agent_name).empty() &&
        number(*installation.daemon_set, "/status/currentNumberScheduled") > 0) {
        check.unknown("the dump lacks the agents' pods");
        return false;
    }
    return true;
}

Fix read_agent_log(const Installation& installation, const Object& pod) {
    return {.text = "The agent's log shows the cause.",
            .commands = {
                installation.kubectl(fmt::format("logs {} --tail 50", shell_word(name_of(pod))))}};
}

Finding agent_not_ready(const Installation& installation, const std::string& node,
                        const Object& pod) {
    const bool scheduled = !text(pod, "/spec/nodeName").empty();
    auto fix = read_agent_log(installation, pod);
    fix.text = "The pod's Events and its log show the cause.";
    if (!scheduled) {
        fix = {.text = "The agent never preempts a pod. If a node is full, migrate one VM away."};
    }
    fix.commands.insert(fix.commands.begin(),
                        installation.kubectl("describe pod " + shell_word(name_of(pod))));
    return {.code = scheduled ? "agent-not-ready" : "agent-pending",
            .message = scheduled
                           ? "VMs are not protected on nodes whose agent is not ready."
                           : "VMs are not protected on nodes whose agent cannot be scheduled.",
            .nodes = {node},
            .details = {fmt::format("{}: {}", node, pod_state(pod))},
            .fix = std::move(fix)};
}

/// During a rollout, the old agent keeps running while the new one cannot start.
void check_replacement_pods(const Installation& installation, const ByName<const Object*>& serving,
                            Check& check) {
    for (const auto* pod : installation.pods(agent_name)) {
        const auto node = node_of_agent(*pod);
        if (is_ready(*pod) || !is_ready(*serving.at(node)) ||
            !text(*pod, "/metadata/deletionTimestamp").empty()) {
            continue;
        }
        auto finding = agent_not_ready(installation, node, *pod);
        finding.code = "agent-replacement-not-ready";
        finding.status = Severity::warning;
        finding.message =
            "The agents' rollout waits for new pods that are not ready. The old agents still run.";
        check.add(std::move(finding));
    }
}

using FailedPods = ByName<std::vector<const Object*>>;

/// The agent pods that were evicted or rejected, and that Kubernetes has yet to delete. By node.
FailedPods failed_agent_pods(const Installation& installation) {
    FailedPods failed;
    for (const auto* pod : installation.input.all("Pod")) {
        if (namespace_of(*pod) == installation.ns && app_of(*pod) == agent_name &&
            text(*pod, "/status/phase") == "Failed" &&
            text(*pod, "/metadata/deletionTimestamp").empty()) {
            failed[node_of_agent(*pod)].push_back(pod);
        }
    }
    return failed;
}

std::string delete_failed_agents(const Installation& installation) {
    return installation.kubectl(
        fmt::format("delete pods -l app.kubernetes.io/name={} --field-selector status.phase=Failed",
                    agent_name));
}

Finding agent_rejected(const Installation& installation, const std::string& node,
                       const std::vector<const Object*>& failed) {
    const auto* latest = std::ranges::max(
        failed, {}, [](const Object* pod) { return text(*pod, "/metadata/creationTimestamp"); });
    auto why = text(*latest, "/status/message");
    if (why.empty()) {
        why = "the pod has failed";
    }
    return {
        .code = "agent-rejected",
        .message = "VMs are not protected on nodes whose kubelet evicted or rejected the agent.",
        .nodes = {node},
        .details = {fmt::format("{}: {}", node, why)},
        .fix = Fix{.text = "Remove the cause on each node. Kubernetes tries again within 15 "
                           "minutes, or as soon as you delete the failed pods.",
                   .commands = {delete_failed_agents(installation)}}};
}

void check_failed_pods(const Installation& installation, const FailedPods& failed, Check& check) {
    // With the back-off a node has one failed pod, and rarely two.
    constexpr std::size_t max_failed = 2;
    for (const auto& [node, pods] : failed) {
        if (pods.size() > max_failed) {
            check.add({.code = "agent-pods-failed",
                       .message = "Failed agent pods have piled up. They block upgrades of the "
                                  "agent on their nodes.",
                       .nodes = {node},
                       .details = {fmt::format("{}: {} failed pods", node, pods.size())},
                       .fix = Fix{.text = "Delete them. From version 0.8.0, the manifests keep "
                                          "them from piling up.",
                                  .commands = {delete_failed_agents(installation)}}});
        }
    }
}

Finding no_vm_nodes(const Installation& installation) {
    return {.code = "no-vm-nodes",
            .status = Severity::warning,
            .message = "No node has the label kubevirt.io/schedulable, so no agent runs.",
            .fix = Fix{.text = "Check that KubeVirt's virt-handler runs on the nodes.",
                       .commands = {installation.commands.kubectl(
                           "get pods -A -l kubevirt.io=virt-handler -o wide")}}};
}

Finding agent_missing(const Installation& installation, const std::string& node) {
    Fix fix{.text = "The DaemonSet's Events and tolerations show why it creates no pod.",
            .commands = {installation.kubectl(fmt::format("describe daemonset {}", agent_name))}};
    if (installation.input.distribution == Distribution::openshift) {
        fix = apply_manifests(installation);
        fix.text =
            "OpenShift admits the agent only with the SCC that distribution=openshift grants. " +
            fix.text;
    }
    return {.code = "agent-missing",
            .message = "VMs are not protected on nodes that have no agent pod.",
            .nodes = {node},
            .fix = std::move(fix)};
}

/// A warning, because the installation asks for it. An error if no node is left.
Finding agent_excluded(const Installation& installation, const kube::Node& node) {
    const bool excludes_all = std::ranges::all_of(
        installation.vm_nodes,
        [&installation](const auto* each) { return installation.excludes(*each); });
    Finding finding{
        .code = "agent-excluded",
        .status = excludes_all ? Severity::error : Severity::warning,
        .message = "VMs are not protected on nodes that the agent's DaemonSet does not select.",
        .nodes = {node.meta.name},
        .fix = Fix{.text = "To run an agent there, change the nodes' labels, or the chart's values "
                           "agent.nodeSelector and agent.affinity.",
                   .commands = {
                       installation.kubectl(fmt::format("get daemonset {} -o yaml", agent_name))}}};
    if (excludes_architecture(*installation.daemon_set, node)) {
        finding.message =
            "VMs are not protected on nodes whose architecture the agent's DaemonSet excludes.";
        finding.details = {fmt::format(
            "{}: {}", node.meta.name,
            node.labels.find(migration::label::arch).value_or("no label kubernetes.io/arch"))};
        finding.fix->text =
            "If your image has that architecture, add it to the chart's value "
            "image.architectures. The default image has amd64 and arm64.";
    }
    return finding;
}

Finding agent_node_down(const Installation& installation, const std::string& node) {
    return {.code = "agent-node-down",
            .status = Severity::warning,
            .message = "Agents were not checked on nodes that are not Ready.",
            .nodes = {node},
            .fix = Fix{
                .text = "Repair or remove each node.",
                .commands = {installation.commands.kubectl("describe node " + shell_word(node))}}};
}

using ReportedAgents = std::optional<ByName<const fleet::AgentStatus*>>;

/// Checks what the leader knows about an agent whose pod is ready.
void check_agent_reports(const Installation& installation, const ReportedAgents& reported,
                         const Object& pod, Check& check) {
    const auto node = node_of_agent(pod);
    const auto* agent = reported && reported->contains(node) ? reported->at(node) : nullptr;
    const auto* config = installation.config;
    const bool silent =
        reported ? agent == nullptr || !agent->fresh
                 : config != nullptr && std::ranges::count(config->nodes_without_agent, node) > 0;
    if (silent) {
        auto fix = read_agent_log(installation, pod);
        fix.text += " Agents must reach the aggregator's Service on port 9286.";
        check.add(
            {.code = "agent-silent",
             .message =
                 "VMs are not protected on nodes whose agent does not report to the aggregator.",
             .nodes = {node},
             .fix = std::move(fix)});
    } else if (agent != nullptr && (agent->probe_error || agent->guests_error)) {
        const auto& error = agent->guests_error ? agent->guests_error : agent->probe_error;
        check.add(
            {.code = agent->guests_error ? "agent-vms-unread" : "agent-cpu-unread",
             .status = Severity::warning,
             .message = agent->guests_error
                            ? "Each listed node has an agent that cannot read its running VMs."
                            : "Each listed node has an agent that cannot read its CPU.",
             .nodes = {node},
             .details = {fmt::format("{}: {}", node, error.value_or(""))},
             .fix = read_agent_log(installation, pod)});
    }
}

Fix align_versions(const Installation& installation) {
    auto command = installation.kubectl(fmt::format("rollout status daemonset/{}", agent_name));
    const auto image = image_of(installation.deployment);
    if (image.empty() || image == image_of(installation.daemon_set)) {
        return {.text = "Wait until the agents' rollout has finished.", .commands = {command}};
    }
    // Changing only the image is not enough: another version may reject the DaemonSet's flags.
    auto fix = apply_manifests(installation);
    fix.commands.push_back(std::move(command));
    return fix;
}

/// Whether an agent and an aggregator of these versions work together.
bool are_neighbours(const std::string& left, const std::string& right) {
    const auto one = cluster::parse_kubevirt_version(left);
    const auto other = cluster::parse_kubevirt_version(right);
    return one && other && one->major == other->major &&
           std::max(one->minor, other->minor) - std::min(one->minor, other->minor) <= 1;
}

Finding other_version(const Installation& installation, const std::string& node,
                      const std::string& agent, const std::string& aggregator) {
    const bool rollout = are_neighbours(agent, aggregator);
    return {.code = rollout ? "agent-rollout" : "agent-version",
            .status = rollout ? Severity::warning : Severity::error,
            .message = fmt::format("The agent's version is {} and the aggregator's is {}{}", agent,
                                   aggregator,
                                   rollout ? ". They work together until the rollout has finished."
                                           : ", but they must be at most one minor version apart."),
            .nodes = {node},
            .fix = align_versions(installation)};
}

void compare_agent_images(const Installation& installation, Check& check) {
    const auto wanted = image_of(installation.deployment);
    for (const auto& [node, pod] : agent_pods(installation)) {
        if (const auto image = text(*pod, "/spec/containers/0/image"); image != wanted) {
            check.add({.code = "agent-image",
                       .status = Severity::warning,
                       .message = fmt::format("The agent's image is {} and the aggregator's is {}. "
                                              "They must be at most one minor version apart.",
                                              image, wanted),
                       .nodes = {node},
                       .fix = align_versions(installation)});
        }
    }
    check.pass(fmt::format("The agents and the aggregator use the image {}.", wanted));
}

}  // namespace

ByName<const Object*> agent_pods(const Installation& installation) {
    ByName<const Object*> pods;
    for (const auto* pod : installation.pods(agent_name)) {
        auto& kept = pods[node_of_agent(*pod)];
        kept = kept == nullptr || is_ready(*pod) ? pod : kept;
    }
    return pods;
}

std::optional<ByName<const fleet::AgentStatus*>> reported_agents(const Input& input) {
    if (!input.status || !input.status->hears_agents) {
        return std::nullopt;
    }
    ByName<const fleet::AgentStatus*> agents;
    for (const auto& agent : input.status->agents) {
        agents.emplace(agent.node, &agent);
    }
    return agents;
}

void check_agents(const Installation& installation, Check& check) {
    if (installation.daemon_set == nullptr) {
        check.missing("DaemonSet", agent_name,
                      {.code = "daemonset-missing",
                       .message = "The agent's DaemonSet is missing, so no VM is protected.",
                       .fix = apply_manifests(installation)});
        return;
    }
    const bool has_nodes = check.has_read("Node");
    const bool has_pods = has_agent_pods(installation, check);
    const auto pods = agent_pods(installation);
    const auto failed = failed_agent_pods(installation);
    const auto reported = reported_agents(installation.input);
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const auto* pod = pods.contains(name) ? pods.at(name) : nullptr;
        if (installation.excludes(*node)) {
            check.add(agent_excluded(installation, *node));
        } else if (is_node_down(*node)) {
            check.add(agent_node_down(installation, name));
        } else if (pod != nullptr && (is_ready(*pod) || lacks_only_listener(*pod))) {
            check_agent_reports(installation, reported, *pod, check);
        } else if (failed.contains(name) &&
                   (pod == nullptr || text(*pod, "/spec/nodeName").empty())) {
            check.add(agent_rejected(installation, name, failed.at(name)));
        } else if (pod != nullptr) {
            check.add(agent_not_ready(installation, name, *pod));
        } else if (has_pods) {
            check.add(agent_missing(installation, name));
        }
    }
    check_replacement_pods(installation, pods, check);
    check_failed_pods(installation, failed, check);
    if (has_nodes && installation.vm_nodes.empty()) {
        check.add(no_vm_nodes(installation));
    }
    check.pass(fmt::format("Every node that takes VMs has a ready agent ({} in all).",
                           installation.vm_nodes.size()));
}

void check_versions(const Installation& installation, Check& check) {
    const auto reported = reported_agents(installation.input);
    if (!reported) {
        // The other checks report a workload or pods that are absent.
        if (installation.deployment != nullptr && !installation.pods(agent_name).empty()) {
            compare_agent_images(installation, check);
        }
        return;
    }
    const auto& wanted = installation.input.status->version;
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const auto* agent = reported->contains(name) ? reported->at(name) : nullptr;
        if (agent == nullptr || is_node_down(*node)) {
            continue;
        }
        if (agent->version && *agent->version != wanted) {
            check.add(other_version(installation, name, agent->version.value_or(""), wanted));
        } else if (!agent->version) {
            check.unknown("the agent has not reported its version", align_versions(installation),
                          {name});
        }
    }
    if (check.has_read("Node")) {
        check.pass(fmt::format("The aggregator and the agents that report to it have version {}.",
                               wanted));
    }
}

void check_overlay(const Installation& installation, Check& check) {
    if (installation.daemon_set == nullptr) {
        return;
    }
    const auto distribution = installation.input.distribution;
    const auto& info = info_of(distribution);
    const auto misplaced = misplaced_volumes(distribution, installation.daemon_set);
    if (distribution == Distribution::talos &&
        !host_path(*installation.daemon_set, "dbus").empty()) {
        check.add({.code = "overlay-talos-dbus",
                   .message = "The agent mounts the node's D-Bus, which on Talos only the kubelet "
                              "may use.",
                   .fix = apply_manifests(installation)});
    } else if (!misplaced.empty()) {
        const auto path = host_path(*installation.daemon_set, misplaced.front());
        check.add({.code = "overlay-mismatch",
                   .status = Severity::warning,
                   .message = fmt::format("The agent mounts {}, which is the wrong folder on {}.",
                                          path, info.name),
                   .fix = apply_manifests(installation)});
    }
    check.pass("No mount of the agent conflicts with the distribution.");
}

}  // namespace scout::doctor
