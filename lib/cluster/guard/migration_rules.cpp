// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/step.h"

namespace scout::cluster::guarding {
namespace {

/// Whether the deleted object is the VM's running migration, or one of its two pods.
bool is_part_of_migration(const Step& step) {
    const auto& [kind, ns, name] = step.object;
    const auto* vmi = step.vm.vmi;
    if (!is_migrating(vmi) || !vmi->migration) {
        return false;
    }
    const auto& state = *vmi->migration;
    if (kind == "Pod") {
        const auto* pod = named(step.objects().launchers, ns, name);
        return !pod->is_final() &&
               (pod->node == state.source_node || pod->node == state.target_node);
    }
    return kind == "VirtualMachineInstanceMigration" &&
           named(step.objects().migrations, ns, name)->meta.uid == state.uid;
}

}  // namespace

void no_target(Step& step) {
    const auto& vm = step.vm;
    if (vm.vmi == nullptr) {
        step.add(Cost::unknown, "The input has no running VMI of the VM.");
        return;
    }
    const bool has_changed = step.earlier->changed_cluster;
    if (is_migrating(vm.vmi) && !has_changed) {
        step.add(Cost::refused, "The VM is migrating already.", "Wait until that migration ends.");
        return;
    }
    const auto [verdict, reason] = step.lookups->find_target(vm, step.target);
    if (verdict == migration::Verdict::cannot && has_changed) {
        step.add(Cost::unknown,
                 fmt::format("The VM has no migration target before this change ({}).", reason));
    } else if (verdict == migration::Verdict::cannot) {
        step.add(Cost::refused, fmt::format("The VM cannot migrate ({}).", reason),
                 "It needs a target first.");
    } else if (verdict == migration::Verdict::unknown) {
        step.add(Cost::unknown,
                 fmt::format("It is not known whether the VM can migrate ({}).", reason));
    }
}

void post_copy(Step& step) {
    const auto& signs = step.lookups->network_signs();
    const auto sign = step.vm.name.empty() ? signs.begin() : signs.find(step.vm.vmi);
    if (sign != signs.end()) {
        step.add(Cost::refused, sign->second + " On a broken network, post-copy loses the VM.",
                 "Check the network and the firewalls between the nodes first.");
    } else {
        step.add(Cost::none,
                 "During post-copy, a failure of the network or of either node loses the VM." +
                     (signs.empty() ? "" : " " + signs.begin()->second));
    }
}

void interrupts_migration(Step& step) {
    const bool is_pod = step.object.kind == "Pod";
    if (step.vm.name.empty() && (is_pod ? step.object.name.starts_with("virt-launcher-")
                                        : step.object.kind == "VirtualMachineInstanceMigration")) {
        step.add(Cost::unknown, fmt::format("The input lacks {}.", step.object.name));
    }
    if (!is_part_of_migration(step)) {
        return;
    }
    const bool copies = compare_disks(step.vm).state == DiskState::copying;
    if (is_in_post_copy(step.vm.vmi)) {
        step.add(Cost::refused, "The migration is in post-copy, so an interruption loses the VM.",
                 "Wait until it ends.");
    } else if (is_pod) {
        step.add(copies ? Cost::refused : Cost::downtime,
                 "The migration can still succeed while the pod terminates, and the guest is then "
                 "shut down.",
                 "Cancel the migration first.");
    } else if (copies) {
        step.add(Cost::none,
                 "The disk copy stays incomplete, and the VM still names the new claim.",
                 "Name the old claim again once the migration is gone.");
    }
}

}  // namespace scout::cluster::guarding
