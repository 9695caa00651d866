// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "cluster/history/migration_history.h"
#include "cluster/model/objects.h"

/// What has changed on a migration's target since it ended. Pure.
namespace scout::cluster {

struct TargetChange {
    bool certain = false;  ///< false: something happened that may have changed the node
    std::string text;      ///< one clause
};

/// Whether the node's CPU profile or software is no longer what the migration met there.
[[nodiscard]] std::optional<TargetChange> change_since(const Objects& objects, const Attempt& move,
                                                       const kube::Node& target);

}  // namespace scout::cluster
