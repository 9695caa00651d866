// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/helm_release.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::doctor {
namespace {

/// evictionHard names every signal, because the kubelet drops its defaults for the others.
constexpr std::string_view eviction_settings =
    "evictionSoft:\n"
    "  memory.available: 1Gi\n"
    "  allocatableMemory.available: 1Gi\n"
    "  nodefs.available: 15%\n"
    "  imagefs.available: 15%\n"
    "evictionSoftGracePeriod:\n"
    "  memory.available: 30s\n"
    "  allocatableMemory.available: 30s\n"
    "  nodefs.available: 30s\n"
    "  imagefs.available: 30s\n"
    "evictionMaxPodGracePeriod: 300\n"
    "evictionHard:\n"
    "  memory.available: 256Mi\n"
    "  nodefs.available: 5%\n"
    "  imagefs.available: 5%\n"
    "  nodefs.inodesFree: 5%\n"
    "  imagefs.inodesFree: 5%\n";

/// The kubelet does not start with both forms of the shutdown grace period.
constexpr std::string_view shutdown_settings =
    "shutdownGracePeriod: 0s\n"
    "shutdownGracePeriodCriticalPods: 0s\n"
    "shutdownGracePeriodByPodPriority:\n"
    "  - {priority: 0, shutdownGracePeriodSeconds: 300}\n"
    "  - {priority: 1000000000, shutdownGracePeriodSeconds: 20}\n"
    "  - {priority: 2000000000, shutdownGracePeriodSeconds: 10}\n";

/// The signals to which eviction_settings gives a soft threshold.
constexpr auto soft_signals = std::to_array<std::string_view>(
    {"memory.available", "allocatableMemory.available", "nodefs.available", "imagefs.available"});

/// With this grace period or less, even the smallest VM has no time to migrate.
std::int64_t useless_grace(const Installation& installation) {
    return (installation.settings.evacuation.reserve + migration::start_margin).count();
}

void check_eviction(const Installation& installation, const std::string& node,
                    const fleet::KubeletStatus& kubelet, Check& check) {
    const auto warn = [&installation, &node, &check](const char* code, std::string message,
                                                     std::string_view settings) {
        check.add({.code = code,
                   .status = Severity::warning,
                   .message = std::move(message),
                   .nodes = {node},
                   .fix = configure_kubelet(installation, settings,
                                            "Raise the values for large VMs and nodes.")});
    };
    auto hard_only = kubelet.hard_only_thresholds;
    std::erase_if(hard_only,
                  [](const auto& signal) { return std::ranges::count(soft_signals, signal) == 0; });
    const auto grace = kubelet.eviction_max_pod_grace_seconds;
    if (std::ranges::count(kubelet.hard_thresholds, "memory.available") == 0 &&
        std::ranges::count(kubelet.soft_thresholds, "memory.available") == 0) {
        warn("kubelet-no-memory-threshold",
             "The kubelet has no memory threshold, so the kernel kills VMs without warning.",
             eviction_settings);
    } else if (!hard_only.empty()) {
        warn("kubelet-hard-thresholds",
             fmt::format("The kubelet has only hard thresholds for {}, which leave a VM no time to "
                         "migrate.",
                         fmt::join(hard_only, ", ")),
             eviction_settings);
    } else if (grace && *grace <= useless_grace(installation)) {
        warn("kubelet-short-grace",
             fmt::format("The kubelet's evictionMaxPodGracePeriod is {} s, which leaves a VM no "
                         "time to migrate.",
                         *grace),
             "evictionMaxPodGracePeriod: 300\n");
    }
}

void check_shutdown(const Installation& installation, const std::string& node,
                    const fleet::KubeletStatus& kubelet, Check& check) {
    Finding finding{.status = Severity::warning, .nodes = {node}};
    if (!kubelet.shutdown_grace_seconds) {
        finding.code = "kubelet-no-shutdown-grace";
        finding.message = "The kubelet does not delay a node shutdown, so no VM migrates then.";
    } else if (kubelet.handler_stops_with_vms) {
        finding.code = "kubelet-stops-virt-handler";
        finding.message =
            "At a node shutdown the kubelet stops virt-handler together with the VMs, so no VM "
            "migrates then.";
    } else if (*kubelet.shutdown_grace_seconds <= useless_grace(installation)) {
        finding.code = "kubelet-short-shutdown-grace";
        finding.message =
            fmt::format("At a node shutdown the kubelet gives VMs {} s, too little to migrate.",
                        *kubelet.shutdown_grace_seconds);
    } else {
        return;
    }
    constexpr const char* drain = "Drain each node before you shut it down.";
    const auto distribution = installation.input.distribution;
    // On Talos the agent cannot see a shutdown begin, and GKE does not offer these settings.
    finding.fix = distribution == Distribution::talos || distribution == Distribution::gke
                      ? Fix{.text = drain}
                      : configure_kubelet(installation, shutdown_settings,
                                          "logind's InhibitDelayMaxSec must be at least 330. A "
                                          "node that is drained first needs none of this.");
    check.add(std::move(finding));
}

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

Finding kubelet_unread(const Installation& installation, const fleet::AgentStatus& agent) {
    auto fix = apply_manifests(installation);
    fix.text = fmt::format(
        "The agent must reach its kubelet on port 10250. Before Kubernetes 1.33 it needs the "
        "kubelet's files instead, which {}. {}",
        helm_release(installation) ? "the values distribution and kubelet.configFile select"
                                   : "an overlay mounts (see daemonset/overlays/kubelet-config)",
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

void check_kubelets(const Installation& installation, Check& check) {
    if (check.has_read("Node") && installation.vm_nodes.empty()) {
        return;
    }
    const auto reported = reported_agents(installation.input);
    if (!reported) {
        report_no_status(installation, check);
        return;
    }
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const auto* agent = reported->contains(name) ? reported->at(name) : nullptr;
        if (agent == nullptr || !agent->fresh) {
            check.unknown("no agent reports from the listed nodes",
                          Fix{.text = "Fix each node or its agent first."}, {name});
        } else if (const auto& kubelet = agent->kubelet) {
            check_eviction(installation, name, *kubelet, check);
            check_shutdown(installation, name, *kubelet, check);
        } else {
            check.add(kubelet_unread(installation, *agent));
        }
    }
    check.pass("Every kubelet gives VMs time to migrate at an eviction and at a shutdown.");
}

}  // namespace scout::doctor
