// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_obstacles.h"

#include <algorithm>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "cluster/model/old_source_pod.h"
#include "cluster/placement/image_volumes.h"
#include "cluster/placement/not_migratable.h"
#include "cluster/placement/rules.h"
#include "migration/labels/labels.h"
#include "migration/placement/target_pod.h"

// The names in comments are functions of pkg/virt-controller/watch/migration/migration.go.
namespace scout::cluster {
namespace {

using Effect = Obstacle::Effect;

std::string obstacle_name(const Obstacle& obstacle) {
    return obstacle.key.empty() ? std::string{obstacle.code} : obstacle.key;
}

migration::Reason obstacle_reason(const Obstacle& obstacle) {
    return {.code = obstacle.effect == Effect::blocks ? obstacle.reason_code
                                                      : migration::ReasonCode::not_comparable,
            .layer = migration::Layer::stock,
            .text = obstacle.text,
            .keys = obstacle.reason_keys.value_or(std::vector{obstacle_name(obstacle)}),
            .rule = std::string{obstacle.rule}};
}

void check_disk_images(const VmToCheck& vm, const kube::LauncherPod& launcher,
                       std::vector<Obstacle>& out) {
    const auto& container = launcher.without_digest.empty() &&
                                    !launcher.init_without_digest.empty() &&
                                    gate_enabled(vm.kubevirt, "ImageVolume")
                                ? launcher.init_without_digest
                                : launcher.without_digest;
    if (!container.empty()) {
        out.push_back({Effect::blocks, "image-digest",
                       "the imageID of the launcher's container " + container.str() +
                           " has no sha256 digest, so KubeVirt creates no target pod"});
    }
    // A launcher with a container for its disk is from before the gate, and so proves nothing.
    const auto* pod = vm.index == nullptr ? nullptr : vm.index->pod_of(&launcher);
    if (pod != nullptr &&
        std::ranges::count(pod->containers, LauncherContainer::Role::container_disk,
                           &LauncherContainer::role) > 0 &&
        installed_version(vm.kubevirt) && gate_enabled(vm.kubevirt, "ImageVolume")) {
        if (auto doubt = image_volume_doubt(*vm.objects->scheduling); !doubt.empty()) {
            out.push_back({Effect::doubt, "image-volume", std::move(doubt)});
        }
    }
}

}  // namespace

/// handleVMBackup() and handleUtilityVolumes(). An evacuation is system-critical where migrations
/// have priorities. It then aborts the backup, which detaches the backup's volumes.
void check_backup(const VmToCheck& vm, std::vector<Obstacle>& out) {
    const auto& vmi = *vm.vmi;
    const auto* kubevirt = vm.kubevirt;
    const auto& traits = vmi.traits;
    if ((traits.backup.empty() && traits.utility_volumes.empty()) ||
        !kubevirt_rules(kubevirt).waits_for_backups) {
        return;
    }
    const bool aborted =
        !traits.backup.empty() && vm.evacuation && gate_enabled(kubevirt, "MigrationPriorityQueue");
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
void check_rendering(const VmToCheck& vm, std::vector<Obstacle>& out) {
    const auto& vmi = *vm.vmi;
    const auto* launcher = vm.launcher;
    const auto* kubevirt = vm.kubevirt;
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
    if (launcher != nullptr) {
        check_disk_images(vm, *launcher, out);
    }
}

void check_source(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (vm.node == nullptr) {
        return;
    }
    const auto& vmi = *vm.vmi;
    const auto* launcher = vm.launcher;
    const auto& node = *vm.node;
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
    } else if (vm.index != nullptr && vm.index->is_handler_down(node.meta.name)) {
        out.push_back({Effect::doubt, "source-handler",
                       "the VM's node " + node.meta.name + " has no ready virt-handler pod"});
    }
}

void check_migratable(const VmToCheck& vm, std::vector<Obstacle>& out) {
    for (auto& [reason, text] : not_migratable_reasons(*vm.vmi, vm.kubevirt)) {
        out.push_back({.code = "not-migratable",
                       .text = std::move(text),
                       .key = std::move(reason),
                       .fix = "stop the VM, or set its evictionStrategy to LiveMigrateIfPossible "
                              "so that the drain shuts it down"});
    }
}

/// setSynchronizationAddressStatus()
void check_kubevirts(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (const auto count = vm.objects->kubevirts.size(); count > 1) {
        out.push_back({Effect::blocks, "several-kubevirts",
                       "the cluster has " + std::to_string(count) +
                           " KubeVirt objects: virt-controller advances no migration until only "
                           "one is left"});
    }
}

void check_paused(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (kube::is_true(kube::find_condition(vm.vmi->conditions, "Paused"))) {
        out.push_back({.effect = Effect::note,
                       .code = "paused",
                       .text = full_name(vm.vmi->meta) +
                               " is paused: that does not prevent a migration, and it stays paused",
                       .note_kind = migration::NoteKind::background});
    }
}

Obstacles::Obstacles(const Objects& objects, const ObjectIndex* index)
    : objects_(objects), index_(index) {
    for (const auto& pod : objects.launchers) {
        if (!pod.is_final() && !pod.vmi_uid.empty()) {
            launchers_.emplace(pod.vmi_uid, &pod);
        }
    }
    for (const auto& move : objects.migrations) {
        migrations_.insert(move.meta.uid);
        if (!move.is_final() && !move.meta.uid.empty()) {
            unfinished_.insert(move.meta.uid);
        }
    }
    for (const auto& node : objects.nodes) {
        nodes_.emplace(node.meta.name, &node);
    }
}

/// handleTargetPodCreation() waits while the VMI has more than one active pod. The pods of a
/// migration in flight are expected, and that migration is reported elsewhere.
void check_launchers(const VmToCheck& vm, std::vector<Obstacle>& out) {
    const auto& vmi = *vm.vmi;
    const auto* current = vm.launcher;
    const auto& all = *vm.lookups;
    if (current == nullptr || all.unfinished_.contains(current->migration_uid) ||
        (vmi.migration && vmi.migration->is_under_way())) {
        return;
    }
    std::vector<std::string> names;
    bool certain = false;
    const auto [begin, end] = all.launchers_.equal_range(vmi.meta.uid);
    for (auto each = begin; each != end; ++each) {
        const auto& pod = *each->second;
        if (&pod == current || pod.meta.space != vmi.meta.space ||
            all.unfinished_.contains(pod.migration_uid)) {
            continue;
        }
        if (is_about_to_end(*vm.objects, vmi, pod.meta.name, pod.node.view())) {
            out.push_back({Effect::note, "other-launcher",
                           full_name(vmi.meta) +
                               " has just ended a migration: its next one starts "
                               "when the old pod " +
                               pod.meta.name + " has ended"});
        } else {
            // Otherwise it may be the target of a migration that is missing from the input.
            certain = certain || pod.deletion || pod.migration_uid.empty() ||
                      all.migrations_.contains(pod.migration_uid);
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

VmToCheck Obstacles::facts(const kube::Vmi& vmi) const {
    const auto node = nodes_.find(vmi.node.view());
    return {.objects = &objects_,
            .lookups = this,
            .index = index_,
            .vmi = &vmi,
            .node = node == nodes_.end() ? nullptr : node->second,
            .kubevirt = kubevirt_in_force(objects_.kubevirts)};
}

std::vector<Obstacle> Obstacles::of(const kube::Vmi& vmi, const kube::LauncherPod* launcher,
                                    bool evacuation) const {
    if (vmi.phase != "Running" || vmi.deletion) {
        return {};
    }
    auto vm = facts(vmi);
    vm.launcher = launcher;
    vm.evacuation = evacuation;
    return check_vm(vm, Case::migration);
}

std::vector<Obstacle> Obstacles::of_start(const kube::Vmi& vmi) const {
    auto vm = facts(vmi);
    vm.is_admitted = !vmi.node.empty() || (index_ != nullptr && !index_->pods_of(vmi).empty());
    return check_vm(vm, Case::first_start);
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
            add_note(placement, obstacle.note_kind, std::string{obstacle.code}, obstacle.text);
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
        for (const auto& each : obstacles) {
            if (each.effect == Effect::blocks &&
                std::ranges::count(keys, obstacle_name(each)) == 0) {
                keys.push_back(obstacle_name(each));
            }
        }
        add_note(placement, migration::NoteKind::warning, "several-obstacles",
                 placement.subject + " has " + std::to_string(blocking.size()) +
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
