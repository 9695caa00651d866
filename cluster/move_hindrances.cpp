// SPDX-License-Identifier: Apache-2.0
#include "cluster/move_hindrances.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/migration_numbers.h"
#include "cluster/name_list.h"

namespace scout::cluster {
namespace {

constexpr const char* outbound_limit = "parallelOutboundMigrationsPerNode";
constexpr const char* cluster_limit = "parallelMigrationsPerCluster";

bool says(const kube::Node& node, std::string_view type) {
    const auto* condition = kube::find_condition(node.conditions, type);
    return condition != nullptr && condition->status == "True";
}

std::string queue_note(const Objects& objects, const kube::Vmi& vmi) {
    if (auto none = why_none_begins(objects); !none.empty()) {
        return none;
    }
    std::set<std::pair<std::string_view, std::string_view>> moving;
    for (const auto& move : objects.migrations) {
        if (takes_place(move.phase.view())) {
            moving.emplace(move.meta.space.view(), move.vmi_name.view());
        }
    }
    moving.erase({vmi.meta.space.view(), vmi.meta.name});
    const auto outbound = std::ranges::count_if(objects.vmis, [&vmi, &moving](const auto& other) {
        return other.node == vmi.node &&
               moving.contains({other.meta.space.view(), other.meta.name});
    });
    const auto waits = [](auto running, const char* where, const char* name, unsigned limit) {
        return "its migration would wait as Pending for others to end: " + std::to_string(running) +
               " under way " + where + ", and " + name + " is " + std::to_string(limit);
    };
    const auto limits = move_limits(kubevirt_in_force(objects.kubevirts));
    if (std::cmp_greater_equal(outbound, limits.outbound)) {
        return waits(outbound, "out of its node", outbound_limit, limits.outbound);
    }
    return moving.size() < limits.in_cluster
               ? ""
               : waits(moving.size(), "in the cluster", cluster_limit, limits.in_cluster);
}

std::string memory_note(const Objects& objects, const migration::Placement& placement) {
    std::set<std::string_view> pressed;
    for (const auto& node : objects.nodes) {
        if (says(node, "MemoryPressure")) {
            pressed.insert(node.meta.name);
        }
    }
    std::vector<std::string> open;
    for (const auto& [node, answer] : placement.nodes) {
        if (answer.verdict != migration::Verdict::cannot && pressed.contains(node)) {
            open.push_back(node);
        }
    }
    return open.empty()
               ? ""
               : "MemoryPressure on " + first_names(open) + ": the kubelet evicts pods there";
}

std::string version_note(const Objects& objects, const kube::Vmi& vmi) {
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    if (kubevirt != nullptr && !kubevirt->observed_version.empty() &&
        !kubevirt->target_version.empty() &&
        kubevirt->observed_version != kubevirt->target_version) {
        return "KubeVirt is being updated from " + kubevirt->observed_version.str() + " to " +
               kubevirt->target_version.str() +
               ": the labels of a node, and the VM's next launcher, may be of either version";
    }
    if (vmi.labels.contains("kubevirt.io/outdatedLauncherImage")) {
        return "its launcher is of an earlier version of KubeVirt: the next one is taken to ask "
               "for "
               "as much as this one, and may ask for more";
    }
    return {};
}

}  // namespace

std::string why_none_begins(const Objects& objects) {
    const auto limits = move_limits(kubevirt_in_force(objects.kubevirts));
    if (limits.outbound > 0 && limits.in_cluster > 0) {
        return {};
    }
    return std::string{limits.outbound == 0 ? outbound_limit : cluster_limit} +
           " of the KubeVirt object is 0: KubeVirt begins no migration";
}

void refuse_under_pressure(const kube::Node& node, migration::Comparison& answer) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 2> taints{
        {{"DiskPressure", "node.kubernetes.io/disk-pressure"},
         {"PIDPressure", "node.kubernetes.io/pid-pressure"}}};
    for (const auto& [condition, taint] : taints) {
        if (!says(node, condition)) {
            continue;
        }
        std::vector keys{std::string{taint}};
        if (std::ranges::count(answer.reasons, keys, &migration::Reason::keys) == 0) {
            migration::refuse(answer, {.code = migration::ReasonCode::unschedulable,
                                       .layer = migration::Layer::stock,
                                       .text = "the node has " + std::string{condition} +
                                               ": its kubelet admits critical pods alone",
                                       .keys = std::move(keys)});
        }
    }
}

std::vector<std::string> hindrance_notes(const Objects& objects, const kube::Vmi& vmi,
                                         const migration::Placement& placement) {
    std::vector notes{queue_note(objects, vmi), memory_note(objects, placement),
                      version_note(objects, vmi)};
    std::erase(notes, "");
    return notes;
}

}  // namespace scout::cluster
