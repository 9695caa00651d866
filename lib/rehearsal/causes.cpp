// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/causes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "migration/core/verdict.h"

namespace scout::rehearsal {
namespace {

constexpr auto known_causes = std::to_array<Cause>({
    // The VM cannot migrate to any node.
    {.key = "rwo-disk",
     .summary = "a ReadWriteOnce disk",
     .fix = "move the VM's ReadWriteOnce claims to ReadWriteMany storage",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "DisksNotLiveMigratable"},
    {.key = "host-disk",
     .summary = "a disk on the node",
     .fix = "move the VM's hostDisk to a claim on ReadWriteMany storage",
     .is_own = true,
     .is_not_migratable = true},
    {.key = "host-device",
     .summary = "a host device",
     .fix = "remove the host device or GPU from the VM if it can do without",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "HostDeviceNotLiveMigratable"},
    {.key = "pod-bridge",
     .summary = "a network interface that cannot migrate",
     .fix = "use the masquerade binding on the VM's pod network, and restart the VM",
     .is_own = true,
     .is_not_migratable = true,
     .kubevirt_reason = "InterfaceNotLiveMigratable",
     .restarts = true},
    {.key = "not-migratable",
     .summary = "a feature that prevents migration",
     .fix = "remove the feature that the condition LiveMigratable names, and restart the VM",
     .is_own = true,
     .is_not_migratable = true,
     .restarts = true},
    {.key = "external-strategy",
     .summary = "the eviction strategy External",
     .fix = "make sure that the external controller handles evictions; if there is none, set the "
            "VM's evictionStrategy to LiveMigrate and restart the VM",
     .is_own = true,
     .restarts = true,
     .without_restart = "make sure that the external controller handles evictions"},
    {.key = "no-strategy",
     .summary = "the eviction strategy None",
     .fix = "set the VM's evictionStrategy to LiveMigrate, and restart the VM once",
     .is_own = true,
     .restarts = true},
    {.key = "missing-network",
     .summary = "a missing NetworkAttachmentDefinition",
     .fix = "create the NetworkAttachmentDefinition again, or correct its name in the VM and "
            "restart the VM",
     .is_own = true,
     .restarts = true,
     .without_restart = "create the NetworkAttachmentDefinition again"},
    {.key = "quota",
     .summary = "a full ResourceQuota",
     .fix = "raise the ResourceQuota, because a migration needs a second launcher pod"},
    {.key = "limit-zero",
     .summary = "a migration limit of 0",
     .fix = "raise the limit on parallel migrations in the KubeVirt object"},
    {.key = "backup", .summary = "a running backup", .fix = "wait until the backup ends"},
    {.key = "utility-volumes",
     .summary = "a utility volume",
     .fix = "finish the backup or memory dump that uses the volume, so that it is detached"},
    {.key = "other-launcher",
     .summary = "a second launcher pod",
     .fix =
         "make sure that the guest does not run in the other launcher pod, then delete that pod"},
    {.key = "persistent-state",
     .summary = "persistent state without a claim",
     .fix = "restart the VM, so that KubeVirt attaches a claim for its state",
     .restarts = true},
    {.key = "selinux",
     .summary = "no SELinux context",
     .fix = "make virt-handler work on the VM's node, or set "
            "migrations.matchSELinuxLevelOnMigration to false in the KubeVirt object"},
    {.key = "image-digest",
     .summary = "a disk image without a digest",
     .fix = "use an image from a registry, and restart the VM",
     .restarts = true},
    {.key = "launcher-upgrade",
     .summary = "an outdated launcher that it cannot migrate from",
     .fix = "restart the VM, so that it gets the current launcher",
     .is_own = true,
     .restarts = true},
    {.key = "source-model",
     .summary = "a node without a host-model label",
     .fix = "let KubeVirt's node labeller label the VM's node again"},
    {.key = "several-kubevirts",
     .summary = "more than one KubeVirt object",
     .fix = "delete the KubeVirt object that has no status"},

    {.key = "kubevirt-down",
     .summary = "a drain that leaves KubeVirt without a running pod",
     .fix = "let virt-controller and virt-api run on a second node, with spec.infra.nodePlacement "
            "in the KubeVirt object, or migrate the VM before the drain",
     .state = "left without virt-controller or virt-api by the drain"},
    // The platform stops the VM.
    {.key = "node-selector",
     .summary = "a nodeSelector",
     .fix =
         "replace the VM's nodeSelector by a node affinity, or migrate it before its node's turn",
     .is_own = true},
    {.key = "guest-node",
     .summary = "a guest cluster's node",
     .fix = "make sure that the guest cluster can do without one node; Cluster API drains it for "
            "up to 10 minutes before the shutdown",
     .state = "part of a guest cluster"},
    {.key = "timeout",
     .summary = "a migration that times out",
     .fix = "change the VM's migration policy with scoutctl policy tune, so that it converges"},
    {.key = "maintenance-label",
     .summary = "a maintenance label that asks for a shutdown",
     .fix =
         "to keep the VM running, set its label harvesterhci.io/maintain-mode-strategy to Migrate",
     .is_own = true},
    // No node accepts the VM.
    {.key = "pinned",
     .summary = "a selector for one node",
     .fix = "remove the node's name from the VM's nodeSelector or node affinity, and restart the "
            "VM if it then gets the condition RestartRequired",
     .is_own = true,
     .state = "pinned to a node",
     .restarts = true},
    {.key = "cpu",
     .summary = "a CPU that no other node offers",
     .fix = "set a CPU model that the other nodes support, and restart the VM once",
     .restarts = true,
     .without_restart = "add a node with the VM's CPU"},
    {.key = "stale-selector",
     .summary = "outdated CPU selectors",
     .fix = "restart the VM once to reset its CPU selectors",
     .restarts = true},
    {.key = "platform",
     .summary = "a platform that no other node offers",
     .fix = "add a node with the VM's architecture, CPU vendor, machine type and TSC frequency"},
    {.key = "selector",
     .summary = "a selector that no other node matches",
     .fix = "label another suitable node, or widen the VM's nodeSelector or node affinity"},
    {.key = "pod-affinity",
     .summary = "an affinity that excludes the other nodes",
     .fix = "make the VM's pod affinity, anti-affinity or spread constraint a preference, or add a "
            "node"},
    {.key = "volume",
     .summary = "a volume that no other node can use",
     .fix = "move the disk to storage that several nodes can attach"},
    {.key = "taint",
     .summary = "only tainted targets",
     .fix = "remove the taint from another node, or add a toleration to the VM"},
    {.key = "capacity",
     .summary = "no target with enough capacity",
     .fix = "free capacity on another node, or add a node"},
    {.key = "device",
     .summary = "a device that no other node has free",
     .fix = "make another node offer the device, or remove it from the VM"},
    {.key = "cordoned", .summary = "only cordoned targets", .fix = "uncordon another node"},
    {.key = "unavailable",
     .summary = "no target that accepts VMs",
     .fix = "make another node ready and schedulable for VMs"},
    {.key = "no-other-node",
     .summary = "no other node to run on",
     .fix = "add a node that can run VMs"},
    {.key = "same-step",
     .summary = "only targets that are drained at the same time",
     .fix = "drain the VM's node and its targets in separate steps"},
    {.key = "failing-target",
     .summary = "a preferred target where the migration fails",
     .fix = "keep the VM off the nodes where it fails with a node affinity, or give it a CPU model "
            "that all nodes support"},

    // The eviction is refused.
    {.key = "budget",
     .summary = "a PodDisruptionBudget that allows no eviction",
     .fix = {}},  // It depends on what the budget protects.
    {.key = "last-replica",
     .summary = "the last healthy replica of a Longhorn volume",
     .fix = "keep the budget, and add a healthy replica on a node that is not drained at the same "
            "time: "
            "raise the volume's numberOfReplicas, or repair its failed replicas"},
    {.key = "attached-volume",
     .summary = "a Longhorn volume that stays attached",
     .fix = "keep the budget, and stop the pod that uses the volume before the drain"},
    {.key = "longhorn-budget", .summary = "a budget that Longhorn has not lifted", .fix = {}},
    {.key = "storage-budget", .summary = "a budget that guards a storage controller", .fix = {}},
    {.key = "rook-budget", .summary = "a budget that guards Ceph", .fix = {}},
    {.key = "etcd-budget", .summary = "a budget that guards etcd's quorum", .fix = {}},
    {.key = "guard-budget", .summary = "a budget that guards the control plane", .fix = {}},
    {.key = "several-budgets",
     .summary = "more than one PodDisruptionBudget",
     .fix = "change the selectors so that only one PodDisruptionBudget selects the pod"},
});

}  // namespace

Cause cause_of(std::string_view key) {
    const auto* found = std::ranges::find(known_causes, key, &Cause::key);
    return found == known_causes.end()
               ? Cause{.key = key, .summary = "an obstacle to migration", .fix = {}}
               : *found;
}

std::string general_fix(std::string_view key, bool evicts_vms) {
    const auto cause = cause_of(key);
    const auto advice = evicts_vms ? shutdown_advice : stop_advice;
    return fmt::format("{}{}", cause.fix, cause.is_not_migratable ? advice : "");
}

remedy::Remedy general_remedy(std::string_view key, const std::string& vm,
                              const std::string& text) {
    const auto cause = cause_of(key);
    remedy::Remedy out{.text = text.empty() ? std::string{cause.fix} : text,
                       .if_refused = std::string{cause.without_restart}};
    if (cause.restarts) {
        out.actions = remedy::change_and_restart(vm);
    } else if (cause.is_own) {
        out.actions = {remedy::Manual{.vm = vm}};
    }
    return out;
}

std::string_view cause_of_obstacle(std::string_view name) {
    const auto* found = std::ranges::find(known_causes, name, &Cause::kubevirt_reason);
    if (found != known_causes.end()) {
        return found->key;
    }
    // KubeVirt's reasons are in CamelCase, and our codes in lower case.
    const bool is_code = std::ranges::none_of(name, [](char c) { return c >= 'A' && c <= 'Z'; });
    return is_code ? name : "not-migratable";
}

std::string_view cause_of_refusal(migration::ReasonCode code) {
    using enum migration::ReasonCode;
    switch (code) {
        case model:
        case feature:
        case not_reported:
            return "cpu";
        case stale_selector:
            return "stale-selector";
        case virt_type:
        case arch:
        case vendor:
        case machine_type:
        case tsc:
        case tsc_label:
            return "platform";
        case selector:
        case node_affinity:
            return "selector";
        case taint:
            return "taint";
        case pod_affinity:
        case pod_anti_affinity:
        case topology_spread:
            return "pod-affinity";
        case volume:
            return "volume";
        case resources:
        case host_port:
            return "capacity";
        case not_migratable:
            return "not-migratable";
        default:
            return "unavailable";
    }
}

std::string predicate(std::string_view key, std::size_t count) {
    const auto cause = cause_of(key);
    return cause.state.empty() ? fmt::format("{} {}", count == 1 ? "has" : "have", cause.summary)
                               : fmt::format("{} {}", count == 1 ? "is" : "are", cause.state);
}

std::string counts_text(std::span<const CauseCount> counts) {
    std::string text;
    for (const auto& [key, count] : counts) {
        text += fmt::format("{}{} {}", text.empty() ? "" : ", ", count, predicate(key, count));
    }
    return text;
}

std::string blockers_text(std::size_t vms, std::size_t pods) {
    auto text = vms == 0 ? std::string{} : fmt::format("{} VM{}", vms, vms == 1 ? "" : "s");
    if (pods > 0) {
        text += fmt::format("{}{} pod{}", vms == 0 ? "" : " and ", pods, pods == 1 ? "" : "s");
    }
    return text + (vms + pods == 1 ? " blocks" : " block");
}

}  // namespace scout::rehearsal
