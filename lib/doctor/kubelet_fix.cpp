// SPDX-License-Identifier: Apache-2.0
#include "doctor/kubelet_fix.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "doctor/checkup.h"
#include "doctor/distribution.h"
#include "doctor/report.h"
#include "doctor/soft_thresholds.h"
#include "fleet/status.h"

namespace scout::doctor {
namespace {

constexpr std::string_view soft_grace_period = "30s";

/// The kubelet does not start with both forms of the shutdown grace period.
constexpr std::string_view shutdown_settings =
    "shutdownGracePeriod: 0s\n"
    "shutdownGracePeriodCriticalPods: 0s\n"
    "shutdownGracePeriodByPodPriority:\n"
    "  - {priority: 0, shutdownGracePeriodSeconds: 300}\n"
    "  - {priority: 1000000000, shutdownGracePeriodSeconds: 20}\n"
    "  - {priority: 2000000000, shutdownGracePeriodSeconds: 10}\n";

NodeSystem node_system(const Installation& installation, const std::string& node) {
    const auto& systems = installation.input.systems;
    return systems.contains(node) ? systems.at(node) : NodeSystem{};
}

std::string indented(std::string_view lines, std::string_view indent) {
    std::string out;
    while (!lines.empty()) {
        const auto line = lines.substr(0, lines.find('\n'));
        out += fmt::format("{}{}\n", indent, line);
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    }
    return out;
}

/// `settings`: top-level lines of a KubeletConfiguration.
Fix configure_kubelet(const Installation& installation, const NodeSystem& system,
                      std::string_view settings, std::string_view remark) {
    const auto distribution = installation.input.distribution;
    auto format = info_of(distribution).kubelet;
    std::string place{format.place};
    std::string header{format.header};
    if (distribution == Distribution::talos && system.talos_documents) {
        header = "apiVersion: v1alpha1\nkind: KubeletConfig\nconfig:\n";
        format.indent = "  ";
        place +=
            " If that still has machine.kubelet, as after an upgrade from Talos 1.13, put them "
            "under machine.kubelet.extraConfig instead.";
    } else if (distribution == Distribution::openshift) {
        const auto label = "pools.operator.machineconfiguration.openshift.io/" + system.pool;
        header += fmt::format(
            "metadata: {{name: virt-scout-{}}}\nspec:\n  machineConfigPoolSelector:\n"
            "    matchLabels: {{{}: \"\"}}\n  kubeletConfig:\n",
            system.pool, label);
        if (system.pool != "master" && system.pool != "worker") {
            place += fmt::format(" Give the pool the label {} if it lacks it.", label);
        }
    }
    Fix fix{.text = fmt::format("{} {}", place, remark),
            .config = header + indented(settings, format.indent)};
    if (constexpr std::string_view kubectl = "kubectl "; format.command.starts_with(kubectl)) {
        fix.commands.push_back(
            installation.commands.kubectl(std::string{format.command.substr(kubectl.size())}));
    } else if (!format.command.empty()) {
        fix.commands.emplace_back(format.command);
    }
    return fix;
}

std::string eviction_yaml(const ThresholdPlan& plan) {
    std::string soft = "evictionSoft:\n";
    std::string grace = "evictionSoftGracePeriod:\n";
    std::string reclaim = "evictionMinimumReclaim:\n";
    for (const auto& each : plan.add) {
        soft += fmt::format("  {}: {}\n", each.signal, each.value);
        grace += fmt::format("  {}: {}\n", each.signal, soft_grace_period);
        reclaim += fmt::format("  {}: {}\n", each.signal, each.minimum_reclaim);
    }
    auto yaml = plan.add.empty() ? "" : soft + grace + reclaim;
    if (plan.max_pod_grace_seconds) {
        yaml += fmt::format("evictionMaxPodGracePeriod: {}\n", *plan.max_pod_grace_seconds);
    }
    return yaml;
}

/// Bottlerocket has no setting for the minimum reclaim, and sets none itself.
std::string eviction_toml(const ThresholdPlan& plan) {
    std::string toml;
    if (plan.max_pod_grace_seconds) {
        toml = fmt::format("[settings.kubernetes]\neviction-max-pod-grace-period = {}\n",
                           *plan.max_pod_grace_seconds);
    }
    std::string soft = "[settings.kubernetes.eviction-soft]\n";
    std::string grace = "[settings.kubernetes.eviction-soft-grace-period]\n";
    for (const auto& each : plan.add) {
        soft += fmt::format("\"{}\" = \"{}\"\n", each.signal, each.value);
        grace += fmt::format("\"{}\" = \"{}\"\n", each.signal, soft_grace_period);
    }
    return plan.add.empty() ? toml : toml + soft + grace;
}

}  // namespace

std::vector<OmittedSignal> unusable_signals(const Installation& installation,
                                            const std::string& node) {
    std::vector<OmittedSignal> unusable;
    if (node_system(installation, node).bottlerocket) {
        unusable.push_back({.signal = "allocatableMemory.available",
                            .reason = "Bottlerocket has no setting for it"});
    }
    for (const auto volume :
         misplaced_volumes(installation.input.distribution, installation.daemon_set)) {
        unusable.push_back(
            {.signal = volume == "images" ? "imagefs.available" : "nodefs.available",
             .reason = "the agent may measure the wrong disk; see overlay-mismatch"});
    }
    return unusable;
}

Fix configure_eviction(const Installation& installation, const std::string& node,
                       const ThresholdPlan& plan, std::string_view remark) {
    const auto system = node_system(installation, node);
    if (system.bottlerocket) {
        return {.text = fmt::format("Merge these settings into the nodes' Bottlerocket user data. "
                                    "Then drain and replace the nodes. {}",
                                    remark),
                .config = eviction_toml(plan)};
    }
    return configure_kubelet(installation, system, eviction_yaml(plan), remark);
}

Fix configure_shutdown(const Installation& installation, const std::string& node) {
    const auto distribution = installation.input.distribution;
    const auto system = node_system(installation, node);
    // On Talos the agent cannot see a shutdown begin. GKE and Bottlerocket have no priority steps.
    if (distribution == Distribution::talos || distribution == Distribution::gke ||
        system.bottlerocket) {
        return {.text = "Drain each node before you shut it down."};
    }
    return configure_kubelet(
        installation, system, shutdown_settings,
        "If a node has them already, look for a logind drop-in that sets InhibitDelayMaxSec below "
        "330. You need none of this if you drain each node before a shutdown.");
}

Fix raise_logind_delay(const fleet::ShutdownDelayStatus& delay) {
    // The drop-in whose name sorts last wins, and every drop-in overrides logind.conf.
    return {.text = fmt::format(
                "Another logind drop-in overrides the kubelet's, such as that of the package "
                "unattended-upgrades. On each node, save this as "
                "/etc/systemd/logind.conf.d/zz-virt-scout.conf. The first command must show it as "
                "the last file that sets InhibitDelayMaxSec.{}",
                delay.has_lock ? "" : " Afterwards drain the node and restart its kubelet."),
            .commands = {"systemd-analyze cat-config systemd/logind.conf",
                         "systemctl kill -s HUP systemd-logind"},
            .config = fmt::format("[Login]\nInhibitDelayMaxSec={}\n", delay.kubelet_seconds)};
}

}  // namespace scout::doctor
