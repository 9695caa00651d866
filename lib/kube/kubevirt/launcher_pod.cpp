// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/launcher_pod.h"

#include <algorithm>
#include <utility>

#include "kube/kubevirt/read_launcher.h"
#include "kube/kubevirt/read_pod.h"
#include "kube/objects/read_meta.h"

namespace scout::kube {
namespace {

bool ended_well(const PodRecord& record) {
    return record.phase == "Succeeded" && !record.deletion && record.reason.empty() &&
           std::all_of(record.containers.begin(), record.containers.end(),
                       [](const auto& container) { return container.exit_code.value_or(0) == 0; });
}

/// KubeVirt pins a target pod's containerDisks to the digests that the source pod reports.
SharedText disk_without_digest(const std::vector<ContainerStatus>& states) {
    for (const auto& state : states) {
        const auto name = state.record.name.view();
        if (name.starts_with("volume") && !state.image_id.empty() &&
            state.image_id.view().find("sha256:") == std::string_view::npos) {
            return state.record.name;
        }
    }
    return {};
}

SharedText unschedulable_message(const std::vector<Condition>& conditions) {
    const auto* const scheduled = find_condition(conditions, "PodScheduled");
    if (scheduled == nullptr || scheduled->reason != "Unschedulable") {
        return {};
    }
    return scheduled->message.empty() ? scheduled->reason : scheduled->message;
}

/// Takes over what tells of its end, if there is something.
void take_ending(LauncherPod& pod, PodRecord record) {
    pod.ended = end_of_launcher(record);
    std::erase_if(record.conditions, [](const Condition& condition) {
        return condition.type != "DisruptionTarget" || condition.status != "True";
    });
    const bool ends = pod.is_final() || pod.deletion || !record.conditions.empty();
    if (!ends || (record.conditions.empty() && ended_well(record))) {
        return;
    }
    record.meta = pod.meta;
    record.vmi_name = pod.vmi_name;
    record.vmi_uid = pod.vmi_uid;
    record.migration_uid = pod.migration_uid;
    record.node = pod.node;
    pod.ending = std::make_shared<const PodRecord>(std::move(record));
}

}  // namespace

bool LauncherPod::is_final() const noexcept {
    return is_final_phase(phase.view());
}

Result<LauncherPod> decode_launcher_pod(JsonObject& object) {
    LauncherPod pod;
    PodRecord record;
    std::optional<LauncherGrace> grace;
    LauncherContainers containers{grace};
    InitRequests init_containers{pod.requests.init_containers};
    std::vector<ContainerStatus> states;
    std::vector<ContainerStatus> init_states;
    SharedText nominated_node;
    auto status = object.read(
        metadata(pod.meta,
                 Nested{"labels", Field{"kubevirt.io/created-by", pod.vmi_uid},
                        Field{"kubevirt.io/migrationJobUID", pod.migration_uid}},
                 Nested{"annotations", Field{"kubevirt.io/domain", pod.vmi_name}},
                 Field{"creationTimestamp", record.creation},
                 Field{"deletionTimestamp", pod.deletion},
                 Field{"deletionGracePeriodSeconds", pod.deletion_grace}),
        Nested{"spec", Field{"nodeName", pod.node}, Field{"nodeSelector", pod.node_selector},
               Field{"terminationGracePeriodSeconds", pod.grace}, Field{"priority", pod.priority},
               Field{"containers", containers}, Field{"initContainers", init_containers},
               Field{"overhead", pod.requests.overhead}, Field{"tolerations", record.tolerations}},
        Nested{"status", Field{"phase", pod.phase}, Field{"reason", record.reason},
               Field{"message", record.message}, Field{"conditions", record.conditions},
               Field{"containerStatuses", states}, Field{"initContainerStatuses", init_states},
               Field{"nominatedNodeName", nominated_node}});
    if (pod.node.empty() && nominated_node.empty()) {
        pod.unschedulable = unschedulable_message(record.conditions);
    }
    pod.requests.containers = std::move(containers.requests);
    pod.storage_limit = containers.storage_limit;
    pod.tolerates_no_execute = tolerates_every_no_execute(record.tolerations);
    pod.image = containers.image;
    pod.allows_emulation = containers.allows_emulation;
    pod.holds_shares = !containers.guest.empty();
    for (const auto& container : containers.guest) {
        if (container.is_compute) {
            pod.stop_hook = container.hook;
            pod.hook_ends_alone =
                stop_hook_header(container.hook_command).ends_with(stop_hook_version);
        }
        pod.holds_shares = pod.holds_shares && container.hook == StopHook::ours;
    }
    pod.launcher_grace = grace ? std::optional{grace->time} : std::nullopt;
    pod.without_digest = disk_without_digest(states);
    pod.init_without_digest = disk_without_digest(init_states);
    record.phase = pod.phase;
    record.deletion = pod.deletion;
    record.deletion_grace = pod.deletion_grace;
    record.containers = containers_of(states, containers.specs);
    take_ending(pod, std::move(record));
    return decoded(std::move(pod), std::move(status));
}

}  // namespace scout::kube
