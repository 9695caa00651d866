// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/byte_text.h"
#include "base/text/shell_word.h"
#include "check/findings.h"
#include "cluster/advice/remedies.h"
#include "fleet/pressure_status.h"
#include "migration/core/quantity.h"
#include "migration/remedy/remedy.h"

namespace scout::check {
namespace {

using migration::min_launcher_headroom;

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

/// "memory", "pid" or "disk": the first of these that the signs show.
std::string pressed_resource(const std::set<std::string>& signs) {
    const auto has = [&signs](std::string_view condition, std::string_view signal) {
        return std::ranges::any_of(signs, [condition, signal](const std::string& sign) {
            return sign == condition || sign.find(signal) != std::string::npos;
        });
    };
    if (has("MemoryPressure", "emory.")) {
        return "memory";
    }
    return has("PIDPressure", "pid.") ? "pid" : "disk";
}

void find_pressure(const fleet::PressureNode& node, Findings& out) {
    const auto status = fleet::pressure_status(node);
    if (status == fleet::PressureStatus::normal ||
        (status == fleet::PressureStatus::unknown && !out.roots().lost_node(node.name).empty())) {
        return;
    }
    Problem problem{
        .code = Code::not_checked,
        .cause = "pressure",
        .summary = "pressure that is unknown",
        .text = "The node's pressure is unknown.",
        .remedy = {.text = "check the kubelet and the agent on the node",
                   // Only an agent's report has more than the node's conditions.
                   .actions = {node.told
                                   ? remedy::scoutctl("pressure " + shell_word(node.name))
                                   : remedy::kubectl("describe node " + shell_word(node.name))}},
        .root = out.roots().lost_node(node.name)};
    if (status != fleet::PressureStatus::unknown) {
        const bool passed = status == fleet::PressureStatus::pressure;
        const auto signs = pressure_signs(node);
        problem.code = passed ? Code::node_under_pressure : Code::node_near_eviction;
        problem.cause = pressed_resource(signs);
        problem.summary =
            fmt::format("{} pressure", problem.cause == "pid" ? "PID" : problem.cause);
        problem.text =
            fmt::format("The node {} an eviction threshold ({}), so the kubelet may stop its VMs.",
                        passed ? "has passed" : "is near", fmt::join(signs, ", "));
        problem.remedy.text = "free the resource, or migrate VMs off the node";
    }
    out.add(std::move(problem), "node/" + node.name);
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

/// The VMs of one node that are near their memory limit.
std::set<std::string> full_launchers(const migration::PressureReport& report,
                                     const std::map<std::string_view, std::uint64_t>& limits) {
    std::set<std::string> vms{report.near_limit.begin(), report.near_limit.end()};
    // An agent before 0.9.0 reports only the usage of the pods that would be evicted first.
    for (const auto& order : report.order) {
        if (report.limits_checked || order.signal != migration::PressureSignal::memory_available) {
            continue;
        }
        for (const auto& launcher : order.first) {
            const auto limit = limits.find(launcher.pod_uid);
            if (limit != limits.end() && !launcher.vmi.empty() &&
                launcher.usage.value_or(0) + min_launcher_headroom > limit->second) {
                vms.insert(launcher.vmi);
            }
        }
    }
    return vms;
}

/// Reports a node on which a running launcher has a memory limit and an unknown usage.
void find_unmeasured_launchers(const std::string& node, const migration::PressureReport& report,
                               const std::set<std::string_view>& limited, Findings& out) {
    auto unmeasured = limited;
    for (const auto& order : report.order) {
        for (const auto& launcher : order.first) {
            if (order.signal == migration::PressureSignal::memory_available && launcher.usage) {
                unmeasured.erase(launcher.pod_uid);
            }
        }
    }
    if (!report.limits_checked && !unmeasured.empty()) {
        out.add({.code = Code::not_checked,
                 .cause = "memory-limit",
                 .summary = "launchers whose memory usage is unknown",
                 .text = "The agent did not compare every launcher with its memory limit.",
                 .remedy = {.text = "upgrade the agent, and let it read the node's cgroups",
                            .actions = {remedy::scoutctl("doctor")}}},
                "node/" + node);
    }
}

void find_full_launchers(const Evaluation& input, Findings& out) {
    const auto limits = launcher_limits(input.dump.records);
    std::map<std::string_view, std::set<std::string_view>> limited_by_node;
    for (const auto& pod : input.dump.records.launchers) {
        if (pod.phase == "Running" && limits.contains(pod.meta.uid)) {
            limited_by_node[pod.node.view()].insert(pod.meta.uid);
        }
    }
    Problem problem{
        .code = Code::launcher_near_limit,
        .cause = "memory-limit",
        .summary = "a launcher pod near its memory limit",
        .text = fmt::format("The launcher pod is within {} of its memory limit, at which the "
                            "kernel kills the VM.",
                            byte_text(min_launcher_headroom)),
        .remedy = {.text = "raise the VM's memory limit, or additionalGuestMemoryOverheadRatio in "
                           "the KubeVirt object, and restart the VM"}};
    for (const auto& node : input.pressure().nodes) {
        if (!node.told || node.told->freshness != "fresh") {
            continue;
        }
        find_unmeasured_launchers(node.name, *node.told->report, limited_by_node[node.name], out);
        for (const auto& vm : full_launchers(*node.told->report, limits)) {
            problem.remedy.actions = remedy::change_and_restart(vm);
            out.add_vm(problem, vm);
        }
    }
}

remedy::Remedy label_remedy(migration::FindingCode code, const std::string& node,
                            const cluster::Objects& objects) {
    remedy::Remedy out{
        .text = "remove labels that were set by hand",
        .actions = {remedy::kubectl(fmt::format("get node {} --show-labels", shell_word(node)))}};
    if (code == migration::FindingCode::unschedulable) {
        out.text = "make virt-handler work on the node, which then sets the label again";
    } else if (code == migration::FindingCode::level) {
        out.text = "make sure that virt-scout's aggregator runs, which writes this label";
    } else {
        auto& restart = out.alternatives.emplace_back();
        restart.text = ", and restart virt-handler on the node so that it labels the node again";
        for (const auto& pod : objects.components) {
            if (pod.component == kube::Component::handler && pod.node == node) {
                restart.actions.emplace_back(
                    remedy::Delete{.object = cluster::object_ref("Pod", pod.meta)});
            }
        }
    }
    return out;
}

void find_label_problems(const Evaluation& input, Findings& out) {
    for (const auto& node : input.labels()) {
        for (const auto& finding : node.findings) {
            if (finding.severity == migration::Severity::note) {
                continue;
            }
            const bool of_handler = finding.code == migration::FindingCode::unschedulable;
            out.add({.code = Code::node_labels,
                     .cause = std::string{to_string(finding.code)},
                     .summary = "faulty labels",
                     .text = fmt::format("The node's labels have a problem: {}.", finding.text),
                     .remedy = label_remedy(finding.code, node.node, input.dump.objects),
                     .root = of_handler ? out.roots().of_node(node.node) : std::string{}},
                    "node/" + node.node);
        }
    }
}

}  // namespace

void find_node_problems(const Evaluation& input, Findings& out) {
    for (const auto& node : input.pressure().nodes) {
        find_pressure(node, out);
    }
    find_full_launchers(input, out);
    find_label_problems(input, out);
}

}  // namespace scout::check
