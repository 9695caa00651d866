// SPDX-License-Identifier: Apache-2.0
#include "drain/node_status.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "migration/scheduler/node_use.h"
#include "rehearsal/procedure.h"

namespace scout::drain {
namespace {

constexpr std::string_view schedulable_label = "kubevirt.io/schedulable";

const migration::scheduling::Resources& allocatable_of(const cluster::Objects& objects,
                                                       const kube::Node& node) {
    static const migration::scheduling::Resources none;
    const auto* room = find_named(objects.scheduling->rooms, node.meta.name);
    return room != nullptr && room->allocatable ? *room->allocatable : none;
}

bool has_handler(const cluster::Objects& objects, const kube::Node& node, bool must_run) {
    return std::ranges::any_of(objects.components, [&node, must_run](const auto& pod) {
        return pod.component == kube::Component::handler && pod.node == node.meta.name &&
               (pod.running || !must_run);
    });
}

}  // namespace

bool is_ready(const kube::Node& node) {
    return kube::is_true(kube::find_condition(node.conditions, "Ready"));
}

Baseline baseline_of(const cluster::Objects& objects, const kube::Node& node) {
    Baseline out{.control_plane = rehearsal::is_control_plane(node),
                 .handler = has_handler(objects, node, false)};
    // The label stays "false" on a node that virt-handler has left for good.
    const auto label = node.labels.find(schedulable_label);
    out.schedulable = label == "true" || (label && out.handler);
    for (const auto& [name, count] : allocatable_of(objects, node)) {
        if (count > 0 && name.find('/') != std::string::npos &&
            name.find("kubernetes.io/") == std::string::npos) {
            // The number of KubeVirt's own devices is a setting, not hardware.
            out.devices.push_back(
                {.name = name, .count = name.starts_with("devices.kubevirt.io/") ? 1 : count});
        }
    }
    return out;
}

std::string missing_service(const cluster::Objects& objects, const kube::Node& node,
                            const Baseline& baseline) {
    if (!is_ready(node)) {
        return "its kubelet";
    }
    const bool lacks_label = baseline.schedulable && node.labels.find(schedulable_label) != "true";
    return lacks_label || (baseline.handler && !has_handler(objects, node, true))
               ? "its virt-handler"
               : "";
}

std::string missing_device(const cluster::Objects& objects, const kube::Node& node,
                           const Baseline& baseline) {
    const auto& offered = allocatable_of(objects, node);
    for (const auto& device : baseline.devices) {
        if (const auto count = migration::scheduling::amount_of(offered, device.name);
            count < device.count) {
            return count == 0 ? "the device " + device.name
                              : fmt::format("{} of its {} devices {}", device.count - count,
                                            device.count, device.name);
        }
    }
    return {};
}

std::vector<std::string> restarted_kubelets(const cluster::Objects& objects) {
    std::vector<std::string> out;
    for (const auto& node : objects.nodes) {
        const auto& offered = allocatable_of(objects, node);
        const auto device = offered.find("devices.kubevirt.io/tun");
        if (device != offered.end() && device->second == 0 && is_ready(node) &&
            node.labels.find(schedulable_label) == "true") {
            out.push_back(node.meta.name);
        }
    }
    return out;
}

bool has_rebooted(const kube::Node& node, const Attempt& attempt) {
    return node.meta.uid != attempt.uid ||
           (!node.boot_id.empty() && node.boot_id != attempt.boot_id);
}

std::map<std::string, Names, std::less<>> vms_by_node(const cluster::Objects& objects) {
    std::map<std::string, Names, std::less<>> out;
    std::map<std::string_view, const kube::Vmi*> live;
    for (const auto& vmi : objects.vmis) {
        if (!kube::is_final_phase(vmi.phase.view())) {
            live.emplace(vmi.meta.uid, &vmi);
            out[vmi.node.str()].insert(cluster::full_name(vmi.meta));
        }
    }
    Names unfinished;
    for (const auto& migration : objects.migrations) {
        if (!migration.is_final()) {
            unfinished.insert(migration.meta.uid);
        }
    }
    for (const auto& pod : objects.launchers) {
        const auto found = live.find(pod.vmi_uid);
        if (!pod.is_final() && found != live.end() &&
            (found->second->phase != "Running" || unfinished.contains(pod.migration_uid))) {
            out[pod.node.str()].insert(cluster::full_name(found->second->meta));
        }
    }
    return out;
}

std::vector<const cluster::ScheduledPod*> ordinary_pods(const cluster::Objects& objects,
                                                        std::string_view node) {
    std::vector<const cluster::ScheduledPod*> out;
    for (const auto& each : objects.scheduling->pods) {
        if (each.pod.node != node || each.final || each.launcher) {
            continue;
        }
        const auto role = each.pod.labels.find("kubevirt.io");
        if (each.controller != "DaemonSet" && each.controller != "Node" && role != "virt-handler" &&
            role != "hotplug-disk") {
            out.push_back(&each);
        }
    }
    return out;
}

}  // namespace scout::drain
