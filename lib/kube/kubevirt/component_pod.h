// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/objects/meta.h"

namespace scout::kube {

class JsonObject;

/// The parts of KubeVirt that every migration needs.
enum class Component : std::uint8_t { handler, api, controller };
/// The value of the label kubevirt.io, such as "virt-handler".
[[nodiscard]] std::string_view to_string(Component component) noexcept;
[[nodiscard]] std::optional<Component> component_named(std::string_view label) noexcept;

inline constexpr const char* component_selector =
    "kubevirt.io in (virt-handler,virt-api,virt-controller)";

/// A pod of one of these parts.
struct ComponentPod {
    /// Of the PriorityClass kubevirt-cluster-critical.
    static constexpr std::int64_t default_priority = 1'000'000'000;

    ObjectMeta meta;
    std::optional<Component> component;  ///< none: it is another pod
    SharedText node;
    bool stopped = false;  ///< it has ended, or is being deleted
    bool running = false;  ///< in phase Running, not stopped, and not reported as unready
    bool tolerates_no_execute = false;  ///< every such taint, with no time limit
    std::int64_t priority = default_priority;
    std::vector<ContainerRequests> requests;

    bool operator==(const ComponentPod&) const = default;
};

/// Errors: invalid, with the path of what is wrong.
[[nodiscard]] Result<ComponentPod> decode_component_pod(JsonObject& object);

}  // namespace scout::kube
