// SPDX-License-Identifier: Apache-2.0
#include "check/after_restarts.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/objects/node.h"
#include "migration/labels/labels.h"

namespace scout::check {
namespace {

constexpr auto restart_taints = std::to_array<std::string_view>(
    {"node.kubernetes.io/unreachable", "node.kubernetes.io/not-ready",
     "node.kubernetes.io/network-unavailable", "node.cloudprovider.kubernetes.io/shutdown",
     "node.cilium.io/agent-not-ready"});

void finish_restart(kube::Node& node) {
    std::erase_if(node.taints, [](const kube::Taint& taint) {
        return std::ranges::any_of(restart_taints,
                                   [&taint](std::string_view key) { return taint.key == key; });
    });
    std::erase_if(node.conditions,
                  [](const auto& condition) { return condition.type == "NetworkUnavailable"; });
    for (auto& condition : node.conditions) {
        if (condition.type == "Ready") {
            condition.status = SharedText{std::string_view{"True"}};
        } else if (condition.status == "Unknown" && condition.type.view().ends_with("Pressure")) {
            condition.status = SharedText{std::string_view{"False"}};
        }
    }
    if (node.labels.contains(migration::label::schedulable)) {
        node.labels = node.labels.with({{migration::label::schedulable, "true"}});
    }
}

/// A kubelet that has restarted offers none of virt-handler's devices until they register again.
void restore_devices(cluster::Objects& objects, const std::vector<std::string>& nodes) {
    constexpr std::int64_t default_max_devices = 1000;
    auto rooms = objects.scheduling->rooms;
    bool changed = false;
    for (auto& room : rooms) {
        if (!room.allocatable || std::ranges::count(nodes, room.meta.name) == 0) {
            continue;
        }
        for (auto& [name, count] : *room.allocatable) {
            if (count == 0 && name.starts_with("devices.kubevirt.io/")) {
                count = default_max_devices;
                changed = true;
            }
        }
    }
    if (changed) {  // The copy includes every pod.
        auto copy = std::make_shared<cluster::SchedulingObjects>(*objects.scheduling);
        copy->rooms = std::move(rooms);
        objects.scheduling = std::move(copy);
    }
}

}  // namespace

cluster::Objects after_restarts(cluster::Objects objects, const std::vector<std::string>& nodes) {
    for (auto& node : objects.nodes) {
        if (std::ranges::count(nodes, node.meta.name) > 0) {
            finish_restart(node);
        }
    }
    for (auto& pod : objects.components) {
        if (pod.component == kube::Component::handler &&
            std::ranges::count(nodes, pod.node.view()) > 0) {
            pod.stopped = false;
            pod.running = true;
        }
    }
    if (objects.scheduling != nullptr) {
        restore_devices(objects, nodes);
    }
    return objects;
}

}  // namespace scout::check
