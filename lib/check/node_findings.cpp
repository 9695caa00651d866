// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/byte_text.h"
#include "check/findings.h"
#include "fleet/pressure_status.h"
#include "migration/core/quantity.h"

namespace scout::check {
namespace {

/// A guest that has touched all its memory is close to the limit in percent, so this is absolute.
constexpr std::uint64_t min_launcher_headroom = std::uint64_t{32} << 20U;

/// The conditions and signals that show the node's pressure.
std::set<std::string> pressure_signs(const fleet::PressureNode& node) {
    std::set<std::string> signs;
    for (const auto& condition : node.conditions) {
        if (condition.status == "True") {
            signs.insert(condition.type);
        }
    }
    if (node.told) {
        for (const auto& line : node.told->report->lines) {
            if (line.warned || line.passed_for) {
                signs.emplace(to_string(line.signal));
            }
        }
    }
    return signs;
}

void find_pressure(const fleet::PressureNode& node, Findings& out) {
    const auto status = fleet::pressure_status(node);
    if (status == fleet::PressureStatus::unknown) {
        out.add({.code = Code::not_checked,
                 .text = "The node's pressure is unknown.",
                 .fix = "check the kubelet and the agent on the node",
                 .command = "pressure"},
                "node", node.name);
    } else if (status != fleet::PressureStatus::normal) {
        const bool passed = status == fleet::PressureStatus::pressure;
        out.add({.code = passed ? Code::node_under_pressure : Code::node_near_eviction,
                 .text = fmt::format("The node {} an eviction threshold ({}), so the kubelet may "
                                     "stop its VMs.",
                                     passed ? "has passed" : "is near",
                                     fmt::join(pressure_signs(node), ", ")),
                 .fix = "free the resource, or migrate VMs off the node",
                 .command = "pressure"},
                "node", node.name);
    }
}

/// The memory limits of the launchers' compute containers, by pod UID.
std::map<std::string_view, std::uint64_t> launcher_limits(const cluster::Records& records) {
    std::map<std::string_view, std::uint64_t> limits;
    for (const auto& pod : records.launchers) {
        for (const auto& container : pod.containers) {
            if (container.name != "compute" || container.memory_limit.empty()) {
                continue;
            }
            if (const auto limit = migration::Quantity::parse(container.memory_limit.view())) {
                limits.emplace(pod.meta.uid, limit->rounded_down());
            }
        }
    }
    return limits;
}

/// Agents report the memory usage only of the launchers that the kubelet would evict first.
void find_full_launchers(const Input& input, Findings& out) {
    const auto limits = launcher_limits(input.dump.records);
    const Problem problem{
        .code = Code::launcher_near_limit,
        .text = fmt::format("The launcher pod is within {} of its memory limit, at which the "
                            "kernel kills the VM.",
                            byte_text(min_launcher_headroom)),
        .fix =
            "raise the VM's memory limit, or additionalGuestMemoryOverheadRatio in the KubeVirt "
            "object, and restart the VM"};
    for (const auto& node : input.pressure.nodes) {
        if (!node.told || node.told->freshness != "fresh") {
            continue;
        }
        for (const auto& order : node.told->report->order) {
            if (order.signal != migration::PressureSignal::memory_available) {
                continue;
            }
            for (const auto& launcher : order.first) {
                const auto limit = limits.find(launcher.pod_uid);
                if (limit != limits.end() && !launcher.vmi.empty() &&
                    launcher.usage.value_or(0) + min_launcher_headroom > limit->second) {
                    out.add_vm(problem, launcher.vmi);
                }
            }
        }
    }
}

void find_label_problems(const Input& input, Findings& out) {
    for (const auto& node : input.labels.nodes) {
        for (const auto& finding : node.findings) {
            if (finding.severity != migration::Severity::note) {
                out.add({.code = Code::node_labels,
                         .text = fmt::format("The node's labels have a problem: {}.", finding.text),
                         .fix = "correct the labels; for details, run: " +
                                input.commands.query("labels --check")},
                        "node", node.node);
            }
        }
    }
}

}  // namespace

void find_node_problems(const Input& input, Findings& out) {
    for (const auto& node : input.pressure.nodes) {
        find_pressure(node, out);
    }
    find_full_launchers(input, out);
    find_label_problems(input, out);
}

}  // namespace scout::check
