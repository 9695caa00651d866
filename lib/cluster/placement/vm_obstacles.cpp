// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_obstacles.h"

#include <algorithm>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "cluster/placement/not_migratable.h"
#include "migration/labels/labels.h"
#include "migration/placement/target_pod.h"

// The names in comments are functions of pkg/virt-controller/watch/migration/migration.go.
namespace scout::cluster {
namespace {

using Effect = Obstacle::Effect;

/// handleVMBackup() and handleUtilityVolumes(). An evacuation is system-critical where migrations
/// have priorities. It then aborts the backup, which detaches the backup's volumes.
void check_backup(const kube::Vmi& vmi, const kube::KubeVirt* kubevirt, bool evacuation,
                  std::vector<Obstacle>& out) {
    const auto& traits = vmi.traits;
    if ((traits.backup.empty() && traits.utility_volumes.empty()) ||
        !kubevirt_rules(kubevirt).waits_for_backups) {
        return;
    }
    const bool aborted =
        !traits.backup.empty() && evacuation && gate_enabled(kubevirt, "MigrationPriorityQueue");
    if (aborted) {
        out.push_back({Effect::note, "backup",
                       "a drain aborts the running backup " + traits.backup.str() + " of " +
                           full_name(vmi.meta)});
    } else if (!traits.backup.empty()) {
        out.push_back({Effect::blocks, "backup",
                       "the backup " + traits.backup.str() +
                           " of the VM is running: a migration stays Pending until it ends"});
    }
    std::vector<std::string> names;
    for (const auto& volume : traits.utility_volumes) {
        if (!aborted || volume.type != "Backup") {
            names.push_back(volume.name.str());
        }
    }
    if (!names.empty()) {
        out.push_back(
            {Effect::blocks, "utility-volumes",
             "the VMI has utility volumes (" + first_names(names) +
                 "): a migration stays Pending until they are detached, and fails after " +
                 std::to_string(utility_volumes_timeout(kubevirt)) +
                 " s unless it sets its own timeout"});
    }
}

/// Errors of handleBackendStorage() and createTargetPod(), which virt-controller retries forever.
void check_rendering(const kube::Vmi& vmi, const kube::LauncherPod* launcher,
                     const kube::KubeVirt* kubevirt, std::vector<Obstacle>& out) {
    const std::string no_pod = ", so KubeVirt creates no target pod";
    if (vmi.traits.lacks_state_volume) {
        out.push_back({Effect::blocks, "persistent-state",
                       "the VMI has persistent state (TPM, EFI or changed block tracking), and "
                       "status.volumeStatus lists no claim for it" +
                           no_pod});
    }
    if (vmi.traits.lacks_selinux_context && (kubevirt == nullptr || kubevirt->match_selinux)) {
        out.push_back({Effect::blocks, "selinux",
                       "virt-handler has not set status.selinuxContext of the VMI" + no_pod});
    }
    if (launcher != nullptr && !launcher->without_digest.empty()) {
        out.push_back({Effect::blocks, "image-digest",
                       "the imageID of the launcher's container " + launcher->without_digest.str() +
                           " has no sha256 digest" + no_pod});
    }
}

void check_source(const kube::Vmi& vmi, const kube::LauncherPod* launcher, const kube::Node& node,
                  std::vector<Obstacle>& out) {
    // prepareNodeSelectorForHostCpuModel(). A node without any CPU label may be a trimmed copy.
    if (vmi.cpu_model == "host-model" && launcher != nullptr &&
        node.labels.with_prefix(migration::label::host_model).empty() &&
        !node.labels.with_prefix(migration::label::cpu_feature).empty() &&
        std::ranges::none_of(launcher->node_selector, [](const auto& entry) {
            return migration::is_cpu_selector(entry.first.view());
        })) {
        out.push_back({Effect::blocks, "source-model",
                       "the VM uses host-model, and its node " + node.meta.name +
                           " has no host-model-cpu label, so KubeVirt creates no target pod"});
    }
    const auto* ready = kube::find_condition(node.conditions, "Ready");
    if (ready != nullptr && ready->status != "True") {
        out.push_back(
            {Effect::doubt, "source-not-ready",
             "the VM's node " + node.meta.name +
                 " is not ready: it is not known whether the VM and virt-handler still run there"});
    } else if (node.labels.find(migration::label::schedulable) == "false") {
        // KubeVirt sets this when virt-handler stops, or when its heartbeat is overdue.
        out.push_back({Effect::doubt, "source-handler",
                       "virt-handler on " + node.meta.name +
                           " may be down: the node has kubevirt.io/schedulable=false"});
    }
}

migration::Reason obstacle_reason(const Obstacle& obstacle) {
    return {.code = obstacle.effect == Effect::blocks ? migration::ReasonCode::not_migratable
                                                      : migration::ReasonCode::not_comparable,
            .layer = migration::Layer::stock,
            .text = obstacle.text,
            .keys = {obstacle.key.empty() ? std::string{obstacle.code} : obstacle.key}};
}

}  // namespace

Obstacles::Obstacles(const Objects& objects) : objects_(objects) {
    for (const auto& pod : objects.launchers) {
        if (!pod.is_final() && !pod.vmi_uid.empty()) {
            launchers_.emplace(pod.vmi_uid, &pod);
        }
    }
    for (const auto& move : objects.migrations) {
        if (!move.is_final() && !move.meta.uid.empty()) {
            unfinished_.insert(move.meta.uid);
        }
    }
    for (const auto& node : objects.nodes) {
        nodes_.emplace(node.meta.name, &node);
    }
}

const kube::LauncherPod* Obstacles::current_launcher(const kube::Vmi& vmi) const {
    const kube::LauncherPod* found = nullptr;
    const auto [begin, end] = launchers_.equal_range(vmi.meta.uid);
    for (auto each = begin; each != end; ++each) {
        found = runs(*each->second, vmi) ? preferred_launcher(found, *each->second) : found;
    }
    return found;
}

/// handleTargetPodCreation() waits while the VMI has more than one active pod. The pods of a
/// migration in flight are expected, and that migration is reported elsewhere.
void Obstacles::check_launchers(const kube::Vmi& vmi, const kube::LauncherPod* current,
                                std::vector<Obstacle>& out) const {
    if (current == nullptr || unfinished_.contains(current->migration_uid) ||
        (vmi.migration && vmi.migration->is_under_way())) {
        return;
    }
    std::vector<std::string> names;
    bool certain = false;
    const auto [begin, end] = launchers_.equal_range(vmi.meta.uid);
    for (auto each = begin; each != end; ++each) {
        const auto& pod = *each->second;
        if (&pod != current && pod.meta.space == vmi.meta.space &&
            !unfinished_.contains(pod.migration_uid)) {
            // Otherwise it may be the target of a migration that is missing from the input.
            certain = certain || pod.deletion || pod.migration_uid.empty() ||
                      std::ranges::any_of(objects_.migrations, [&pod](const auto& migration) {
                          return migration.meta.uid == pod.migration_uid;
                      });
            names.push_back(pod.meta.name + (pod.deletion ? ", terminating" : ""));
        }
    }
    if (!names.empty()) {
        std::ranges::sort(names);
        out.push_back({certain ? Effect::blocks : Effect::doubt, "other-launcher",
                       "the VMI has another launcher pod that has not ended (" +
                           first_names(names) + "): KubeVirt creates no target pod until it ends"});
    }
}

std::vector<Obstacle> Obstacles::of(const kube::Vmi& vmi, bool evacuation) const {
    std::vector<Obstacle> out;
    if (vmi.phase != "Running" || vmi.deletion) {
        return out;
    }
    const auto* kubevirt = kubevirt_in_force(objects_.kubevirts);
    const auto* launcher = current_launcher(vmi);
    for (auto& [reason, text] : not_migratable_reasons(vmi, kubevirt)) {
        out.push_back({Effect::blocks, "not-migratable", std::move(text), std::move(reason)});
    }
    check_backup(vmi, kubevirt, evacuation, out);
    check_launchers(vmi, launcher, out);
    check_rendering(vmi, launcher, kubevirt, out);
    if (objects_.kubevirts.size() > 1) {  // setSynchronizationAddressStatus()
        out.push_back({Effect::blocks, "several-kubevirts",
                       "the cluster has " + std::to_string(objects_.kubevirts.size()) +
                           " KubeVirt objects: virt-controller advances no migration until only "
                           "one is left"});
    }
    if (const auto node = nodes_.find(vmi.node.view()); node != nodes_.end()) {
        check_source(vmi, launcher, *node->second, out);
    }
    const auto* paused = kube::find_condition(vmi.conditions, "Paused");
    if (paused != nullptr && paused->status == "True") {
        out.push_back({Effect::note, "paused",
                       full_name(vmi.meta) +
                           " is paused: that does not prevent a migration, and it stays paused"});
        out.back().note_kind = migration::NoteKind::background;
    }
    return out;
}

bool has_effect(const std::vector<Obstacle>& obstacles, Obstacle::Effect effect) {
    return std::ranges::count(obstacles, effect, &Obstacle::effect) > 0;
}

void apply_obstacles(const std::vector<Obstacle>& obstacles, migration::Placement& placement) {
    std::vector<migration::Reason> blocking;
    std::vector<migration::Reason> doubts;
    for (const auto& obstacle : obstacles) {
        placement.blocked = placement.blocked || obstacle.effect == Effect::blocks;
        if (obstacle.effect == Effect::note || placement.nodes.empty()) {
            add_note(placement, obstacle.note_kind, obstacle.text);
        } else {
            (obstacle.effect == Effect::blocks ? blocking : doubts)
                .push_back(obstacle_reason(obstacle));
        }
    }
    for (auto& [node, answer] : placement.nodes) {
        if (!blocking.empty()) {
            if (answer.verdict != migration::Verdict::cannot) {
                answer.reasons.clear();  // Doubts about the node decide nothing now.
            }
            answer.reasons.insert(answer.reasons.begin(), blocking.begin(), blocking.end());
            answer.verdict = answer.gate = migration::Verdict::cannot;
        }
        for (const auto& doubt : doubts) {
            migration::leave_open(answer, doubt);
        }
    }
    // The table of `where` shows only a node's first reason.
    if (blocking.size() > 1) {
        std::vector<std::string> keys;
        for (const auto& reason : blocking) {
            if (std::ranges::count(keys, reason.keys.front()) == 0) {
                keys.push_back(reason.keys.front());
            }
        }
        placement.notes.push_back(placement.subject + " has " + std::to_string(blocking.size()) +
                                  " obstacles on every node: " + migration::join(keys));
    }
}

std::int64_t utility_volumes_timeout(const kube::KubeVirt* kubevirt) {
    constexpr std::int64_t by_default = 150;
    return kubevirt == nullptr
               ? by_default
               : std::max<std::int64_t>(kubevirt->utility_volumes_seconds.value_or(by_default), 0);
}

}  // namespace scout::cluster
