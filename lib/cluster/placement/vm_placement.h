// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>
#include <unordered_map>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"
#include "migration/cpu/guest.h"
#include "migration/placement/comparison.h"
#include "migration/placement/named_target.h"
#include "migration/placement/target_pod.h"

/// Where VMIs of a cluster can go, from its objects alone. Pure.
namespace scout::cluster {

class SchedulingView;

/// The VMI as KubeVirt would migrate it. `launcher` and `node`: its own, null if they are not
/// known.
[[nodiscard]] migration::MovingVm moving_vm(const Objects& objects, const kube::Vmi& vmi,
                                            const kube::LauncherPod* launcher,
                                            const kube::Node* node);

/// Both layers for every node but its own. Stock layer: what its next target pod will ask for
/// (migration/placement/target_pod.h), nodes that take no VMs now, and what keeps the VMI itself
/// from being migrated. Truth layer: unless Objects::running_cpus has it, the CPU of a
/// host-model guest is taken from its selectors or, before its first migration, from the labels of
/// its node; a note says so. What kube-scheduler goes by is judged where the objects have their
/// `scheduling`; else a note says that it is not. `map` may be null. The placement's subject is
/// "NAMESPACE/NAME". `wish`: what its migration asks for besides. `view`: of these objects, where
/// many VMIs are asked about; null: one is made. Failed migrations count (failed_migrations.h). A
/// VMI that waits for its first node gets `not_running` and the reasons of place_pending_vmi().
[[nodiscard]] migration::Placement place_vmi(const Objects& objects, const kube::Vmi& vmi,
                                             const migration::CpuMap* map,
                                             const migration::MoveWish& wish = {},
                                             const SchedulingView* view = nullptr);

/// As place_vmi(), without the obstacles of a running VM that hold for every node (vm_obstacles.h).
[[nodiscard]] migration::Placement place_without_obstacles(const Objects& objects,
                                                           const kube::Vmi& vmi,
                                                           const migration::CpuMap* map,
                                                           const migration::MoveWish& wish,
                                                           const SchedulingView* view);

/// The reason if the VMI does not run or is being deleted.
[[nodiscard]] std::optional<migration::Reason> why_not_running(const kube::Vmi& vmi);

/// What keeps the VMI from being migrated at all (dossier §4.5); none: nothing does.
[[nodiscard]] std::optional<migration::Reason> why_not_movable(const kube::Vmi& vmi);

/// Labels that the VMI's next target pod asks for, whatever its migration adds: all but the vendor,
/// which KubeVirt adds only where none is asked for yet (dossier §5.4, step 4).
[[nodiscard]] migration::Labels own_selectors(const Objects& objects, const kube::Vmi& vmi);

/// VMIs as KubeVirt would migrate them, as place_vmi() takes them, for questions about many. Refers
/// to the objects.
class MovingVms {
public:
    explicit MovingVms(const Objects& objects);

    /// All but the labels of its node, which VMIs of a node share.
    [[nodiscard]] migration::MovingVm without_source(const kube::Vmi& vmi) const;
    [[nodiscard]] std::optional<migration::Labels> labels_of(std::string_view node) const;
    /// It is of host-model, and its next migration goes by what the labels of its node say then.
    [[nodiscard]] bool goes_by_node(const kube::Vmi& vmi) const;

private:
    const Objects& objects_;
    std::unordered_multimap<std::string_view, const kube::LauncherPod*> launchers_;  ///< by VMI
    std::unordered_map<std::string_view, const kube::Node*> nodes_;                  ///< by name
};

}  // namespace scout::cluster
