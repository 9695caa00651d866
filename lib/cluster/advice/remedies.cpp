// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/remedies.h"

#include <string>

#include "base/text/shell_word.h"
#include "cluster/evacuation/stop_holders.h"
#include "cluster/evacuation/vm_protection.h"
#include "migration/diagnosis/causes.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {
namespace {

/// The verdict's reason begins with that of KubeVirt's condition LiveMigratable, if there is one.
remedy::Remedy migratable_remedy(const VmProtection& vm) {
    for (const auto& row : remedy::drain_causes()) {
        if (!row.kubevirt_reason.empty() && vm.answer.why.starts_with(row.kubevirt_reason)) {
            // Removing a device takes a restart, which a drain's row leaves to the drain's advice.
            const auto* device = remedy::cause_row(remedy::Situation::migration,
                                                   "device-refused/" + std::string{row.key});
            const auto& cause = device == nullptr ? row : *device;
            return remedy::remedy_of(cause, vm.vmi, std::string{cause.fix});
        }
    }
    return {.text = "correct the cause above in the VM's spec or volumes, then restart the VM",
            .actions = remedy::change_and_restart(vm.vmi)};
}

}  // namespace

remedy::Remedy hook_remedy(const std::string& vm) {
    return {.text = "to add the preStop hook, migrate the VM once",
            .actions = {remedy::Migrate{.vm = vm}}};
}

remedy::Remedy protection_remedy(const VmProtection& vm) {
    using migration::ProtectionVerdict;
    if (vm.advises_hook) {
        auto hook = hook_remedy(vm.vmi);
        if (vm.repair_first) {
            hook.text.insert(0, std::string{down_advice} + ", and then ");
        }
        return hook;
    }
    const auto verdict = vm.answer.verdict;
    const auto where = remedy::scoutctl("where " + shell_word(vm.vmi));
    remedy::Remedy out{.text = vm.advice};
    if (const auto* row = remedy::cause_row(remedy::Situation::drain, vm.target_cause)) {
        out = remedy::remedy_of(*row, vm.vmi, vm.advice);
        out.actions.emplace_back(where);
    } else if (verdict == ProtectionVerdict::node_not_ready) {
        out.actions.emplace_back(remedy::scoutctl("describe " + shell_word("node/" + vm.node)));
    } else if (vm.needs_launcher && verdict == ProtectionVerdict::too_big) {
        out.actions.emplace_back(remedy::Migrate{.vm = vm.vmi});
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
    if (diagnosis.cause == migration::MoveCause::timeout && !diagnosis.stalled) {
        return {.text = diagnosis.next_step,
                .actions = {remedy::Tune{.vm = vm, .post_copy = true}},
                .named_risk = "post-copy"};
    }
    return remedy::remedy_of(*migration::row_of(diagnosis).cause, vm, diagnosis.next_step);
}

}  // namespace scout::cluster
