// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/remedies.h"

#include <string>

#include "base/text/shell_word.h"
#include "cluster/evacuation/stop_holders.h"
#include "cluster/evacuation/vm_protection.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {
namespace {

/// By the reason of KubeVirt's condition LiveMigratable.
remedy::Remedy migratable_remedy(const VmProtection& vm) {
    const auto& why = vm.answer.why;
    if (why.starts_with("DisksNotLiveMigratable")) {
        return {.text = "move the VM's disks to ReadWriteMany storage",
                .actions = {remedy::Manual{.vm = vm.vmi}}};
    }
    remedy::Remedy out{
        .text = "correct the cause above in the VM's spec or volumes, then restart the VM",
        .actions = remedy::change_and_restart(vm.vmi)};
    if (why.starts_with("HostDeviceNotLiveMigratable")) {
        out.text = "remove the host device or GPU and restart the VM, or plan for its downtime";
    } else if (why.starts_with("InterfaceNotLiveMigratable")) {
        out.text = "use the masquerade binding for the VM's pod network, then restart the VM";
    }
    return out;
}

}  // namespace

remedy::Remedy hook_remedy(const std::string& vm) {
    return {.text = "to add the preStop hook, migrate the VM once",
            .actions = {remedy::Migrate{.vm = vm}}};
}

remedy::Remedy protection_remedy(const VmProtection& vm) {
    using migration::ProtectionVerdict;
    if (vm.advises_hook) {
        // The advice may begin with an earlier step, such as repairing virt-scout.
        auto hook = hook_remedy(vm.vmi);
        if (vm.advice.ends_with(get_hook_advice)) {
            hook.text.insert(0, vm.advice, 0, vm.advice.size() - get_hook_advice.size());
        }
        return hook;
    }
    const auto verdict = vm.answer.verdict;
    const auto where = remedy::scoutctl("where " + shell_word(vm.vmi));
    remedy::Remedy out{.text = vm.advice};
    if (vm.advises_restart) {
        out.actions = remedy::change_and_restart(vm.vmi);
    }
    if (verdict == ProtectionVerdict::no_target) {
        out.actions.emplace_back(where);
    } else if (verdict == ProtectionVerdict::node_not_ready) {
        out.actions.emplace_back(remedy::scoutctl("describe " + shell_word("node/" + vm.node)));
    } else if (!vm.advice.empty()) {
        return out;
    } else if (verdict == ProtectionVerdict::not_migratable) {
        out = migratable_remedy(vm);
    } else if (verdict == ProtectionVerdict::strategy) {
        out.text =
            "if no external controller migrates it, set evictionStrategy: LiveMigrate in the VM's "
            "template";
    } else if (verdict == ProtectionVerdict::unknown) {
        out = {.text = "see what is known about its migration", .actions = {where}};
    }
    return out;
}

remedy::Remedy migration_remedy(const migration::MoveDiagnosis& diagnosis, const std::string& vm) {
    using migration::MoveCause;
    const auto with_restart = [&diagnosis, &vm](const char* if_refused) {
        return remedy::Remedy{.text = diagnosis.next_step,
                              .actions = remedy::change_and_restart(vm),
                              .if_refused = if_refused};
    };
    switch (diagnosis.cause) {
        case MoveCause::cpu_refused:
            return with_restart("find or add a node with the source's CPU");
        case MoveCause::device_refused:
            return with_restart("compare the launcher images, kernels and devices of both nodes");
        case MoveCause::post_copy_failed:
            return with_restart("repair the migration network, or turn allowPostCopy off");
        case MoveCause::timeout:
            return {.text = diagnosis.next_step,
                    .actions = {remedy::Tune{.vm = vm, .post_copy = true}},
                    .named_risk = "post-copy"};
        default:
            return {.text = diagnosis.next_step};
    }
}

}  // namespace scout::cluster
