// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/start_failure.h"

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/diagnosis/cause_events.h"
#include "cluster/diagnosis/move_evidence.h"
#include "cluster/model/find_vmi.h"
#include "migration/remedy/messages.h"

namespace scout::cluster {
namespace {

using migration::Evidence;
using migration::EvidenceObject;
using migration::EvidenceSource;

std::optional<Evidence> unscheduled_condition(const std::vector<kube::Condition>& conditions,
                                              EvidenceObject owner) {
    const auto* scheduled = kube::find_condition(conditions, "PodScheduled");
    if (scheduled == nullptr || scheduled->status != "False" ||
        scheduled->reason != "Unschedulable") {
        return std::nullopt;
    }
    return Evidence{.source = EvidenceSource::condition,
                    .object = owner,
                    .reason = scheduled->reason.str(),
                    .message = scheduled->message.str()};
}

/// The scheduler's message, from the pod, its Events, or the copy that KubeVirt keeps on the VMI.
std::optional<Evidence> scheduler_message(const Records& records, const kube::VmiRecord& vmi) {
    for (const auto& pod : records.launchers) {
        if (pod.vmi_uid != vmi.meta.uid || pod.is_final()) {
            continue;
        }
        if (!pod.node.empty()) {
            return std::nullopt;
        }
        if (auto condition = unscheduled_condition(pod.conditions, EvidenceObject::pod)) {
            return condition;
        }
        for (const auto* event : MoveEvidence(records).events_of("Pod", pod.meta.space.view(),
                                                                 pod.meta.name, pod.meta.uid)) {
            if (event->reason == "FailedScheduling") {
                return event_evidence(EvidenceObject::pod, *event);
            }
        }
    }
    return unscheduled_condition(vmi.conditions, EvidenceObject::vmi);
}

std::optional<migration::MoveDiagnosis> diagnose_with_fix(const Evidence& report) {
    auto found = migration::diagnose_first_start(report);
    if (found) {
        constexpr auto start = remedy::Situation::start;
        const auto row = remedy::match_messages(start, found->evidence)
                             .value_or(remedy::Match{.cause = remedy::cause_row(start, "no-pod")});
        found->next_step = remedy::fill(row.cause->fix, {.name = row.name});
    }
    return found;
}

}  // namespace

std::optional<migration::MoveDiagnosis> diagnose_start(const Records& records,
                                                       std::string_view vm) {
    const auto vmi = std::ranges::find_if(
        records.vmis, [vm](const kube::VmiRecord& each) { return full_name(each.meta) == vm; });
    if (vmi == records.vmis.end() || !vmi->node.empty() ||
        kube::is_final_phase(vmi->phase.view())) {
        return std::nullopt;
    }
    if (const auto report = scheduler_message(records, *vmi)) {
        return diagnose_with_fix(*report);
    }
    const auto* synced = kube::find_condition(vmi->conditions, "Synchronized");
    if (synced == nullptr || synced->status != "False") {
        return std::nullopt;
    }
    return diagnose_with_fix({.source = EvidenceSource::condition,
                              .object = EvidenceObject::vmi,
                              .reason = "Synchronized " + synced->reason.str(),
                              .message = synced->message.str()});
}

}  // namespace scout::cluster
