// SPDX-License-Identifier: Apache-2.0
#include "aggregator/diagnosis/watched_cause.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "cluster/diagnosis/cause_facts.h"
#include "cluster/diagnosis/watched_records.h"

namespace scout::aggregator {

cluster::Records records_around(const WatchedObjects& objects, const kube::LauncherPod* pod,
                                const kube::Vmi* vmi) {
    cluster::Records records;
    if (pod != nullptr) {
        records.launchers.push_back(cluster::record_of(*pod));
    }
    if (vmi != nullptr) {
        records.vmis.push_back(cluster::record_of(*vmi));
    }
    const auto* const name = pod != nullptr ? &pod->node : vmi != nullptr ? &vmi->node : nullptr;
    const auto node = name == nullptr ? nullptr : objects.nodes.find({}, name->view());
    if (node) {
        records.nodes.push_back(cluster::record_of(*node));
    }
    return records;
}

Task<Status> read_cause_events(cluster::ToldEvents* reader, cluster::Records* records,
                               std::chrono::milliseconds limit) {
    std::vector<cluster::EventSubject> subjects;
    std::string node;
    if (!records->launchers.empty()) {
        const auto& pod = records->launchers.front();
        const auto space = pod.meta.space.str();
        subjects.push_back({.kind = "Pod", .space = space, .name = pod.meta.name});
        subjects.push_back(
            {.kind = "VirtualMachineInstance", .space = space, .name = pod.vmi_name});
        node = pod.node.str();
    } else if (!records->vmis.empty()) {
        const auto& vmi = records->vmis.front();
        subjects.push_back({.kind = "VirtualMachineInstance",
                            .space = vmi.meta.space.str(),
                            .name = vmi.meta.name});
        node = vmi.node.str();
    }
    if (!node.empty()) {
        subjects.push_back({.kind = "Node", .space = cluster::node_events_namespace, .name = node});
    }
    for (auto& subject : subjects) {
        auto events = co_await reader->about(std::move(subject), limit);
        if (!events) {
            co_return fail(std::move(events.error()));
        }
        std::move(events->begin(), events->end(), std::back_inserter(records->events));
    }
    co_return Status{};
}

/// The records are of what it needs; that all others were listed too is known here.
migration::CauseFacts watched_facts(const WatchedObjects& objects,
                                    const cluster::Records& records) {
    const auto* const vmi = records.vmis.empty() ? nullptr : &records.vmis.front();
    cluster::LauncherSeen seen;
    if (!records.launchers.empty()) {
        const auto& pod = records.launchers.front();
        seen = {.space = pod.meta.space.str(),
                .name = pod.meta.name,
                .vmi_name = pod.vmi_name,
                .pod = &pod};
    } else if (vmi != nullptr) {
        seen = {
            .space = vmi->meta.space.str(), .name = {}, .vmi_name = vmi->meta.name, .pod = nullptr};
    }
    auto facts = cluster::cause_facts(records, seen, vmi);
    facts.vmis_known = objects.vmis.readable();
    facts.nodes_known = objects.nodes.readable();
    return facts;
}

}  // namespace scout::aggregator
