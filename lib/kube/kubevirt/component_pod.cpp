// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/component_pod.h"

#include <array>
#include <cstddef>
#include <utility>

#include "kube/kubevirt/read_launcher.h"
#include "kube/kubevirt/read_pod.h"
#include "kube/objects/read_meta.h"

namespace scout::kube {
namespace {

constexpr auto component_labels =
    std::to_array<std::string_view>({"virt-handler", "virt-api", "virt-controller"});

}  // namespace

std::string_view to_string(Component component) noexcept {
    return component_labels[static_cast<std::size_t>(component)];
}

std::optional<Component> component_named(std::string_view label) noexcept {
    for (std::size_t i = 0; i < component_labels.size(); ++i) {
        if (component_labels[i] == label) {
            return static_cast<Component>(i);
        }
    }
    return std::nullopt;
}

Result<ComponentPod> decode_component_pod(JsonObject& object) {
    ComponentPod pod;
    SharedText label;
    SharedText phase;
    std::optional<WallTime> deletion;
    std::optional<LauncherGrace> no_grace;
    LauncherContainers containers{no_grace};
    std::vector<PodToleration> tolerations;
    std::vector<Condition> conditions;
    auto status =
        object.read(metadata(pod.meta, Nested{"labels", Field{"kubevirt.io", label}},
                             Field{"deletionTimestamp", deletion}),
                    Nested{"spec", Field{"nodeName", pod.node}, Field{"priority", pod.priority},
                           Field{"containers", containers}, Field{"tolerations", tolerations}},
                    Nested{"status", Field{"phase", phase}, Field{"conditions", conditions}});
    const auto* const ready = find_condition(conditions, "Ready");
    pod.component = component_named(label.view());
    pod.stopped = deletion || is_final_phase(phase.view());
    pod.running = !pod.stopped && phase == "Running" && (ready == nullptr || is_true(ready));
    pod.tolerates_no_execute = tolerates_every_no_execute(tolerations);
    pod.requests = std::move(containers.requests);
    return decoded(std::move(pod), std::move(status));
}

}  // namespace scout::kube
