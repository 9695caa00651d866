// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "cluster/model/objects.h"
#include "migration/placement/comparison.h"

/// What keeps a running VM from migrating to any node: the preconditions of virt-api's admission
/// and of virt-controller's target pod. Pure.
namespace scout::cluster {

struct Obstacle {
    enum class Effect : std::uint8_t {
        blocks,  ///< KubeVirt refuses the migration, or does not start it
        doubt,   ///< it is not known whether the migration can start
        note,    ///< the migration starts
    };
    Effect effect = Effect::blocks;
    std::string_view code;  ///< the reason code of `migrate --dry-run`; refers to a literal
    std::string text;
    std::string key = {};  ///< KubeVirt's own name for the reason; empty: it has none
    migration::NoteKind note_kind = migration::NoteKind::warning;  ///< if it is shown as a note
};

/// Finds the obstacles of many VMs, in constant time for each. Refers to the objects.
class Obstacles {
public:
    explicit Obstacles(const Objects& objects);

    /// All obstacles; none if the VMI does not run. `evacuation`: a drain starts the migration.
    [[nodiscard]] std::vector<Obstacle> of(const kube::Vmi& vmi, bool evacuation = false) const;

private:
    void check_launchers(const kube::Vmi& vmi, const kube::LauncherPod* current,
                         std::vector<Obstacle>& out) const;
    [[nodiscard]] const kube::LauncherPod* current_launcher(const kube::Vmi& vmi) const;

    const Objects& objects_;
    /// Launchers that have not ended, by the UID of their VMI.
    std::unordered_multimap<std::string_view, const kube::LauncherPod*> launchers_;
    std::unordered_set<std::string_view> unfinished_;  ///< UIDs of migrations
    std::unordered_map<std::string_view, const kube::Node*> nodes_;
};

[[nodiscard]] bool has_effect(const std::vector<Obstacle>& obstacles, Obstacle::Effect effect);

/// Adds the obstacles to the result for every node, before the node's own reasons.
void apply_obstacles(const std::vector<Obstacle>& obstacles, migration::Placement& placement);

/// Seconds after which a migration fails that waits for utility volumes. `kubevirt` may be null.
[[nodiscard]] std::int64_t utility_volumes_timeout(const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
