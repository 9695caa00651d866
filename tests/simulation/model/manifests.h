// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "simulation/model/context.h"

// New objects, with the fields that virt-scout or the model reads.

namespace scout::simulation {

inline constexpr std::string_view kubevirt_namespace = "kubevirt";

[[nodiscard]] boost::json::object node_manifest(const std::string& name);
[[nodiscard]] boost::json::object namespace_manifest();
[[nodiscard]] boost::json::object kubevirt_manifest(const ClusterSpec& spec);
/// The KubeVirt object's spec.configuration.migrations.
[[nodiscard]] boost::json::object cluster_migration_settings(const ClusterSpec& spec);
/// Its name is COMPONENT-NODE.
[[nodiscard]] boost::json::object component_manifest(const std::string& component,
                                                     const std::string& node);

[[nodiscard]] boost::json::object vmi_manifest(const VmModel& vm);
/// The VM's next launcher pod. Without a node, it is unschedulable.
[[nodiscard]] boost::json::object launcher_manifest(VmModel& vm, std::string_view node);
/// The preStop hook of 0.8.0 and 0.9.0.
void add_older_hook(boost::json::object& pod);
/// What the webhook does with the default settings.
void add_current_hook(boost::json::object& pod);
[[nodiscard]] unsigned hook_version(const boost::json::object& pod);
[[nodiscard]] boost::json::object migration_manifest(const VmModel& vm, std::string_view prefix);
[[nodiscard]] boost::json::object evacuation_manifest(const VmModel& vm);
[[nodiscard]] boost::json::object post_copy_policy_manifest(const VmSpec& vm,
                                                            std::chrono::seconds after);

inline constexpr std::string_view eviction_message = "The node was low on resource: memory. ";
[[nodiscard]] boost::json::object eviction_event_manifest(const ApiObject& pod, WallTime now);

/// The factor of completionTimeoutPerGiB. KubeVirt counts gigabytes, and rounds up.
[[nodiscard]] std::int64_t timeout_factor(const VmSpec& vm);

}  // namespace scout::simulation
