// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/model/objects.h"

/// The ended migrations of a cluster, and what has changed on their targets since. Pure.
namespace scout::cluster {

/// A migration that was handed to virt-handler and has ended. Refers to the objects.
struct EndedMigration {
    const kube::MigrationState* state = nullptr;
    std::string_view space;
    std::string_view name;           ///< empty if only the VMI's status has it
    const kube::Vmi* vmi = nullptr;  ///< of the migration's vmiName; null if there is none
    bool restarted = false;          ///< the VMI was created after the migration
    WallTime ended;                  ///< the epoch if it is not known
};

/// From the migration objects and the VMIs' statuses, each migration once, the oldest first.
[[nodiscard]] std::vector<EndedMigration> ended_migrations(const Objects& objects);

struct TargetChange {
    bool certain = false;  ///< false: something happened that may have changed the node
    std::string text;      ///< one clause
};

/// Whether the node's CPU profile or software is no longer what the migration met there.
[[nodiscard]] std::optional<TargetChange> change_since(const Objects& objects,
                                                       const EndedMigration& move,
                                                       const kube::Node& target);

}  // namespace scout::cluster
