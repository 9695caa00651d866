// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/helm_release.h"
#include "doctor/kubelet_fix.h"
#include "doctor/soft_thresholds.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::doctor {
namespace {

/// With this grace period or less, even the smallest VM has no time to migrate.
std::int64_t useless_grace(const Installation& installation) {
    return (installation.settings.evacuation.reserve + migration::start_margin).count();
}

/// Nodes often share their kubelet's configuration, so a fix names those that it could harm.
std::string threshold_caution(const ThresholdPlan& plan, const ByName<ThresholdPlan>& plans) {
    std::vector<std::string> harmed;
    for (const auto& [node, other] : plans) {
        if (std::ranges::any_of(plan.add,
                                [&other](const auto& each) { return other.omits(each.signal); })) {
            harmed.push_back(node);
        }
    }
    constexpr std::size_t max_names = 5;
    const auto more = harmed.size() - std::min(harmed.size(), max_names);
    harmed.resize(harmed.size() - more);
    std::string caution =
        "Keep evictionHard as it is. The values fit the present usage of the listed nodes only.";
    if (!harmed.empty()) {
        caution += fmt::format(" They could evict pods on {}{}.", fmt::join(harmed, ", "),
                               more == 0 ? "" : fmt::format(" and {} more", more));
    }
    return caution;
}

Fix add_soft_thresholds(const Installation& installation, const std::string& node,
                        const ByName<ThresholdPlan>& plans) {
    const auto& plan = plans.at(node);
    if (plan.add.empty()) {
        return {.text =
                    "No threshold is proposed, for the reasons above. Resolve them, and run "
                    "the check again. Proactive migration needs no soft "
                    "threshold."};
    }
    return configure_eviction(installation, node, plan, threshold_caution(plan, plans));
}

void check_eviction(const Installation& installation, const std::string& node,
                    const fleet::KubeletStatus& kubelet, const ByName<ThresholdPlan>& plans,
                    Check& check) {
    Finding finding{.status = Severity::warning, .nodes = {node}};
    const auto grace = kubelet.eviction_max_pod_grace_seconds;
    if (const auto signals = signals_without_soft_threshold(kubelet); !signals.empty()) {
        finding.code = "kubelet-no-memory-threshold";
        finding.message =
            "The kubelet has no memory threshold, so the kernel kills VMs without warning.";
        if (has_memory_threshold(kubelet)) {
            finding.code = "kubelet-hard-thresholds";
            finding.message = fmt::format(
                "The kubelet has only hard thresholds for {}, which leave a VM no time to migrate.",
                fmt::join(signals, ", "));
        }
        for (const auto& omitted : plans.at(node).omitted) {
            finding.details.push_back(
                fmt::format("{}: {} is left out: {}", node, omitted.signal, omitted.reason));
        }
        finding.fix = add_soft_thresholds(installation, node, plans);
    } else if (grace && *grace <= useless_grace(installation)) {
        finding.code = "kubelet-short-grace";
        finding.message = fmt::format(
            "The kubelet's evictionMaxPodGracePeriod is {} s, which leaves a VM no time to "
            "migrate.",
            *grace);
        finding.fix = configure_eviction(installation, node, plans.at(node),
                                         "Raise the value for large VMs.");
    } else {
        return;
    }
    check.add(std::move(finding));
}

/// Returns true if logind, and not the kubelet's configuration, cuts the time at a shutdown.
bool check_logind(const std::string& node, const fleet::ShutdownDelayStatus& delay, Check& check) {
    Finding finding{.status = Severity::warning, .nodes = {node}};
    if (delay.logind_seconds < delay.kubelet_seconds) {
        finding.code = "kubelet-logind-delay";
        finding.message = fmt::format(
            "The kubelet is set to delay a node shutdown by {} s, but logind allows only {} s.{}",
            delay.kubelet_seconds, delay.logind_seconds,
            delay.has_lock ? "" : " The kubelet holds no delay lock, so VMs get no time.");
        finding.fix = raise_logind_delay(delay);
    } else if (!delay.has_lock) {
        finding.code = "kubelet-no-shutdown-lock";
        finding.message =
            "The kubelet is set to delay a node shutdown, but holds no delay lock in logind, so "
            "VMs get no time.";
        finding.fix = Fix{.text =
                              "Search the kubelet's log for \"shutdown manager\". The kubelet "
                              "takes the lock when it starts, so drain the node and restart it."};
    } else {
        return false;
    }
    check.add(std::move(finding));
    return true;
}

void check_shutdown(const Installation& installation, const std::string& node,
                    const fleet::KubeletStatus& kubelet, Check& check) {
    const bool cut = kubelet.shutdown_delay && check_logind(node, *kubelet.shutdown_delay, check);
    const auto grace = kubelet.shutdown_grace_seconds;
    Finding finding{.status = Severity::warning, .nodes = {node}};
    if (!cut && !grace) {
        finding.code = "kubelet-no-shutdown-grace";
        finding.message = "The kubelet does not delay a node shutdown, so no VM migrates then.";
    } else if (kubelet.handler_stops_with_vms) {
        finding.code = "kubelet-stops-virt-handler";
        finding.message =
            "At a node shutdown the kubelet stops virt-handler together with the VMs, so no VM "
            "migrates then.";
    } else if (!cut && grace && *grace <= useless_grace(installation)) {
        finding.code = "kubelet-short-shutdown-grace";
        finding.message = fmt::format(
            "At a node shutdown the kubelet gives VMs {} s, too little to migrate.", *grace);
    } else {
        return;
    }
    finding.fix = configure_shutdown(installation, node);
    check.add(std::move(finding));
}

ByName<ThresholdPlan> plan_nodes(const Installation& installation,
                                 const ByName<const fleet::AgentStatus*>& reported) {
    ByName<ThresholdPlan> plans;
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const auto* agent = reported.contains(name) ? reported.at(name) : nullptr;
        auto& plan = plans[name];
        plan.unknown_node = true;
        if (agent != nullptr && agent->fresh) {
            if (const auto& kubelet = agent->kubelet) {
                plan = plan_thresholds(*kubelet, unusable_signals(installation, name));
            }
        }
    }
    return plans;
}

Finding kubelet_unread(const Installation& installation, const fleet::AgentStatus& agent) {
    auto fix = apply_manifests(installation);
    fix.text = fmt::format(
        "The agent must reach its kubelet on port 10250. Before Kubernetes 1.33 it needs the "
        "kubelet's files instead, which the chart's values distribution and kubelet.configFile "
        "select. {}",
        fix.text);
    Finding finding{.code = "kubelet-config-unread",
                    .status = Severity::unknown,
                    .message = "The agent has not read the kubelet's configuration.",
                    .nodes = {agent.node},
                    .fix = std::move(fix)};
    if (agent.kubelet_error) {
        finding.details.push_back(fmt::format("{}: {}", agent.node, *agent.kubelet_error));
    }
    return finding;
}

}  // namespace

void report_no_status(const Installation& installation, Check& check) {
    const auto& input = installation.input;
    if (input.status) {
        check.unknown("an aggregator replica that is not the leader answered the status query",
                      Fix{.text = "Run the check, or collect the dump, again."});
    } else if (input.find("APIService", api_service_name) == nullptr &&
               !input.why_unread("APIService")) {
        check.unknown("only the aggregator knows them, and the query API is not registered",
                      apply_query_api(installation));
    } else if (input.live) {
        check.unknown(input.status.error().message,
                      Fix{.text = "The status query needs the query API, an aggregator of "
                                  "scoutctl's version, and the ClusterRole "
                                  "virt-scout-fleet-viewer. It is not sent with --live."});
    } else {
        check.unknown(input.status.error().message);
    }
}

void check_kubelets(const Installation& installation, Check& check) {
    const auto excluded = std::ranges::count_if(
        installation.vm_nodes,
        [&installation](const auto* node) { return installation.excludes(*node); });
    if (check.has_read("Node") && excluded == std::ssize(installation.vm_nodes)) {
        return;
    }
    const auto reported = reported_agents(installation.input);
    if (!reported) {
        report_no_status(installation, check);
        return;
    }
    const auto plans = plan_nodes(installation, *reported);
    for (const auto* node : installation.vm_nodes) {
        if (installation.excludes(*node)) {
            continue;  // check_agents() reports it
        }
        const auto& name = node->meta.name;
        const auto* agent = reported->contains(name) ? reported->at(name) : nullptr;
        if (agent == nullptr || !agent->fresh) {
            check.unknown("no agent reports from the listed nodes",
                          Fix{.text = "Fix each node or its agent first."}, {name});
        } else if (const auto& kubelet = agent->kubelet) {
            check_eviction(installation, name, *kubelet, plans, check);
            check_shutdown(installation, name, *kubelet, check);
        } else {
            check.add(kubelet_unread(installation, *agent));
        }
    }
    check.pass(fmt::format("Every kubelet{} waits for VMs at an eviction and at a shutdown.",
                           excluded > 0 ? " with an agent" : ""));
}

}  // namespace scout::doctor
