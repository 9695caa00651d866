// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/object_index.h"
#include "migration/labels/labels.h"
#include "migration/placement/target_pod.h"
#include "migration/scheduler/cluster.h"

namespace scout::cluster {

/// The target pod of a VMI's next migration as kube-scheduler will see it.
struct RenderedTarget {
    migration::scheduling::Pod pod;
    bool amounts_known = false;  ///< from its present launcher
    /// The least that it requests; `pod` has the most.
    migration::scheduling::Resources least;
    migration::Labels also_asked;  ///< node labels that its present launcher does not ask for
    /// The VMI's own node affinity; none where KubeVirt's rendering leaves it without meaning.
    std::optional<std::vector<migration::NodeSelectorTerm>> own_terms;
    /// What its launcher tolerates and nobody says why: admission may have added it, and may again,
    /// or the VMI asked for it before.
    std::vector<migration::scheduling::Toleration> perhaps_tolerated;
    migration::Labels perhaps_asked;  ///< node labels, alike
    std::vector<std::string> open;    ///< why no node is certain, one clause each
};

/// As virt-controller renders it (dossier §5.4, §6.3; template.go, RenderMigrationManifest() and
/// createTargetPod()): labels, affinity, tolerations and volumes of the VMI; its requests by
/// launcher_amounts(); from `launcher` what admission has added. `launcher`: runs it now; null if
/// it is not known. `node_selector` is selectors_of(selectors), which many VMs share. Pure.
[[nodiscard]] RenderedTarget render_target(const ObjectIndex& index, const kube::Vmi& vmi,
                                           const kube::LauncherPod* launcher,
                                           const migration::TargetPod& selectors,
                                           const SharedMap& node_selector,
                                           const migration::scheduling::Cluster& cluster);

/// The first launcher of a VMI that has no pod yet. `spec` replaces its entry in the index. Pure.
[[nodiscard]] RenderedTarget render_first_launcher(const ObjectIndex& index, const kube::Vmi& vmi,
                                                   const migration::TargetPod& selectors,
                                                   const VmiWishes* spec = nullptr);

/// Adds the labels whose keys the node selector lacks.
void require_labels(migration::scheduling::Pod& pod, migration::Labels more);

}  // namespace scout::cluster
