// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/start_failure.h"

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/diagnosis/move_evidence.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster {
namespace {

std::string unscheduled_condition(const std::vector<kube::Condition>& conditions,
                                  const std::string& owner) {
    const auto* scheduled = kube::find_condition(conditions, "PodScheduled");
    return scheduled != nullptr && scheduled->status == "False" &&
                   scheduled->reason == "Unschedulable"
               ? owner + " condition Unschedulable: " + scheduled->message.str()
               : std::string{};
}

/// The scheduler's message, from the pod, its Events, or the copy that KubeVirt keeps on the VMI.
std::string scheduler_message(const Records& records, const kube::VmiRecord& vmi) {
    for (const auto& pod : records.launchers) {
        if (pod.vmi_uid != vmi.meta.uid || pod.is_final()) {
            continue;
        }
        if (!pod.node.empty()) {
            return {};
        }
        if (auto text = unscheduled_condition(pod.conditions, "pod"); !text.empty()) {
            return text;
        }
        for (const auto* event : MoveEvidence(records).events_of("Pod", pod.meta.space.view(),
                                                                 pod.meta.name, pod.meta.uid)) {
            if (event->reason == "FailedScheduling") {
                return "pod event FailedScheduling: " + event->message.str();
            }
        }
    }
    return unscheduled_condition(vmi.conditions, "VMI");
}

}  // namespace

std::optional<migration::MoveDiagnosis> diagnose_start(const Records& records,
                                                       std::string_view vm) {
    using migration::MoveCause;
    const auto vmi = std::ranges::find_if(
        records.vmis, [vm](const kube::VmiRecord& each) { return full_name(each.meta) == vm; });
    if (vmi == records.vmis.end() || !vmi->node.empty() ||
        kube::is_final_phase(vmi->phase.view())) {
        return std::nullopt;
    }
    if (const auto message = scheduler_message(records, *vmi); !message.empty()) {
        return migration::MoveDiagnosis{
            .cause = MoveCause::no_node_fits,
            .summary = "the VM's launcher pod cannot be scheduled",
            .evidence = {message},
            .next_step = "free capacity on a node, or change the VM's requirements"};
    }
    const auto* synced = kube::find_condition(vmi->conditions, "Synchronized");
    if (synced == nullptr || synced->status != "False") {
        return std::nullopt;
    }
    const bool quota = synced->message.view().find(" quota") != std::string_view::npos;
    return migration::MoveDiagnosis{
        .cause = quota ? MoveCause::quota : MoveCause::unknown,
        .summary = "KubeVirt cannot create the VM's launcher pod",
        .evidence = {"VMI condition Synchronized " + synced->reason.str() + ": " +
                     synced->message.str()},
        .next_step = quota ? "raise the namespace's ResourceQuota, or stop another VM"
                           : "provide or correct what the message names"};
}

}  // namespace scout::cluster
