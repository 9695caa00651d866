// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/object_index.h"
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
    std::string_view fix = {};   ///< advice for a drain; refers to a literal
    std::string_view rule = {};  ///< set by check_vm()
    /// The code and the keys of its Reason if it blocks. No keys: `key`, or else `code`.
    migration::ReasonCode reason_code = migration::ReasonCode::not_migratable;
    std::optional<std::vector<std::string>> reason_keys = std::nullopt;
};

class Obstacles;

/// What the rules for a VM know about it.
struct VmToCheck {
    const Objects* objects = nullptr;
    const Obstacles* lookups = nullptr;
    const ObjectIndex* index = nullptr;  ///< null if the input has no scheduling data
    const kube::Vmi* vmi = nullptr;
    // These three are null if they are not known.
    const kube::LauncherPod* launcher = nullptr;
    const kube::Node* node = nullptr;
    const kube::KubeVirt* kubevirt = nullptr;
    bool evacuation = false;   ///< a drain starts the migration
    bool is_admitted = false;  ///< the next pod exists already, or replaces the current one
};

// KubeVirt's preconditions, as rules for the list in rules.cpp.
void check_migratable(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_backup(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_launchers(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_rendering(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_kubevirts(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_source(const VmToCheck& vm, std::vector<Obstacle>& out);
void check_paused(const VmToCheck& vm, std::vector<Obstacle>& out);

/// Runs the rules for many VMs, in constant time for each. Refers to its arguments.
class Obstacles {
public:
    /// `index` is null if the objects have no `scheduling`.
    Obstacles(const Objects& objects, const ObjectIndex* index);

    /// The obstacles of a migration; none if the VMI does not run. `launcher` may be null.
    [[nodiscard]] std::vector<Obstacle> of(const kube::Vmi& vmi, const kube::LauncherPod* launcher,
                                           bool evacuation = false) const;
    /// The obstacles of a start. For a running VMI, of a restart after the loss of its node.
    [[nodiscard]] std::vector<Obstacle> of_start(const kube::Vmi& vmi) const;

private:
    friend void check_launchers(const VmToCheck& vm, std::vector<Obstacle>& out);
    [[nodiscard]] VmToCheck facts(const kube::Vmi& vmi) const;

    const Objects& objects_;
    const ObjectIndex* index_;
    /// Launchers that have not ended, by the UID of their VMI.
    std::unordered_multimap<std::string_view, const kube::LauncherPod*> launchers_;
    std::unordered_set<std::string_view> migrations_;  ///< their UIDs
    std::unordered_set<std::string_view> unfinished_;  ///< likewise
    std::unordered_map<std::string_view, const kube::Node*> nodes_;
};

[[nodiscard]] bool has_effect(const std::vector<Obstacle>& obstacles, Obstacle::Effect effect);

/// Adds the obstacles to the result for every node, before the node's own reasons.
void apply_obstacles(const std::vector<Obstacle>& obstacles, migration::Placement& placement);

/// Seconds after which a migration fails that waits for utility volumes. `kubevirt` may be null.
[[nodiscard]] std::int64_t utility_volumes_timeout(const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
