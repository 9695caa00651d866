// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/client/resource.h"

/// Decodes the objects of the API group longhorn.io. Errors: invalid, with the path of the field.
namespace scout::cluster {

/// The only Setting that is read.
inline constexpr std::string_view drain_policy_setting = "node-drain-policy";

/// The type of a condition that the decoder adds to a volume that is not attached, but still has
/// the target node of a migration. Its message is that node.
inline constexpr const char* leftover_migration = "LeftoverMigration";

[[nodiscard]] kube::Resource longhorn_resource(std::string plural, std::string kind);

/// "pvc-1 (claim prod/db)"
[[nodiscard]] std::string volume_title(const LonghornVolume& volume);

[[nodiscard]] Result<LonghornVolume> decode_longhorn_volume(kube::JsonObject& object);
[[nodiscard]] Result<LonghornReplica> decode_longhorn_replica(kube::JsonObject& object);
[[nodiscard]] Result<LonghornSetting> decode_longhorn_setting(kube::JsonObject& object);

}  // namespace scout::cluster
