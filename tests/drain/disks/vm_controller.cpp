// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <string>

#include "tests/drain/disks/vm.h"

namespace scout::drain::disk_simulation {

/// watch/vm: sync. The status follows the VMI as it was before this sync.
void Vm::sync_vm() {
    const auto seen = vmi;
    const bool has_acted = sync_run_strategy();
    if (seen.id != 0) {
        // syncRestartRequired
        status.needs_restart = spec.hostname != seen.revision.hostname ||
                               (!spec.migrates_volumes && spec.claims != seen.revision.claims);
        if (!has_acted && !status.needs_restart) {
            update_volumes();
        }
    }
    update_status(seen);
    if (seen.is_final()) {
        vmi.has_finalizer = false;
    }
}

/// syncRunStrategy. Returns whether it has created or deleted the VMI.
bool Vm::sync_run_strategy() {
    const auto& strategy = spec.strategy;
    const bool reruns = strategy == "RerunOnFailure";
    if (vmi.id == 0) {
        // Only the first request counts.
        const bool is_asked = status.start_request && status.stop_request == 0;
        if (strategy == "Halted") {
            return is_asked && set_running(true);
        }
        return (strategy == "Always" || strategy == "Once" || is_asked ||
                (reruns && status.strategy != strategy)) &&
               create_vmi();
    }
    if (reruns && vmi.deleted == 0 && vmi.phase == "Failed") {
        status.start_request = true;
    }
    return (strategy == "Halted" || status.stop_request == vmi.id ||
            (vmi.is_final() && (reruns || strategy == "Always"))) &&
           delete_vmi();
}

/// startVMI
bool Vm::create_vmi() {
    if (status.needs_recovery) {
        return false;
    }
    status.needs_restart = false;
    vmi = {.id = stage_.new_id(),
           .revision = spec,
           .claims = spec.claims,
           .phase = "Pending",
           .created = stage_.now};
    post_event("Normal", "SuccessfulCreate",
               "Started the virtual machine by creating the new virtual machine instance " + name,
               "");
    return true;
}

/// stopVMI
bool Vm::delete_vmi() {
    if (vmi.deleted != 0) {
        return false;
    }
    vmi.deleted = stage_.now;
    post_event("Normal", "SuccessfulDelete",
               "Stopped the virtual machine by deleting the virtual machine instance " +
                   std::to_string(vmi.id),
               "");
    shut_down_later();
    return true;
}

/// handleVolumeUpdateRequest. It takes two syncs until the VMI names the new claims.
void Vm::update_volumes() {
    if (spec.claims == vmi.claims) {
        return;
    }
    if (vmi.change == Change::active && vmi.transfer) {
        // VolumeMigrationCancel
        if (spec.claims == vmi.transfer->from) {
            patch_vmi_volumes();
            vmi.change = Change::cancelled;
            vmi.transfer.reset();
        }
        return;
    }
    if (!spec.migrates_volumes) {
        return;
    }
    if (!std::ranges::all_of(spec.claims,
                             [this](const auto& each) { return storage_.claims.contains(each); })) {
        vmi.change = Change::no_claim;
        return;
    }
    vmi.change = Change::none;
    const Transfer transfer{.from = vmi.claims, .to = spec.claims};
    if (!has_only_shared_or_copied(transfer)) {
        status.needs_restart = true;
        return;
    }
    if (vmi.transfer) {
        patch_vmi_volumes();
    } else {
        vmi.transfer = transfer;
    }
    status.transfer = transfer;
}

/// PatchVMIVolumes
void Vm::patch_vmi_volumes() {
    for (std::size_t i = 0; i < vmi.claims.size(); ++i) {
        if (vmi.transfer->from[i] != vmi.transfer->to[i]) {
            vmi.claims[i] = spec.claims[i];
        }
    }
}

/// updateStatus
void Vm::update_status(const Instance& seen) {
    status.strategy = spec.strategy;
    status.is_ready = seen.is_active();
    if (status.stop_request != 0) {
        status.stop_request = status.stop_request == seen.id ? seen.id : 0;
    } else if (seen.id != 0 && seen.deleted == 0 && !seen.is_final()) {
        status.start_request = false;
    }
    // syncVolumeMigration
    if (status.transfer) {
        if (spec.claims == status.transfer->from || !spec.migrates_volumes) {
            status.transfer.reset();
            status.change = Change::none;
            status.needs_recovery = false;
        } else if (seen.id == 0 || seen.is_final()) {
            status.needs_recovery = status.needs_recovery || status.change == Change::active;
        } else if (seen.change == Change::cancelled) {
            status.transfer.reset();
        }
    }
    // syncConditions drops each condition that the VMI lacks, and so ManualRecoveryRequired.
    if (seen.id != 0) {
        status.generation = generation_;
        status.change = seen.change;
        status.needs_recovery = false;
    }
}

/// watch/vmi: sync and updateStatus
void Vm::sync_vmi() {
    if (vmi.id == 0) {
        return;
    }
    if (vmi.deleted != 0) {
        for (auto& [id, pod] : pods) {
            pod.deleted = vmi.deleted;
        }
    } else if (vmi.pod == 0) {
        vmi.pod = stage_.new_id();
        vmi.phase = "Scheduling";
        pods[vmi.pod] = {.claims = vmi.claims, .vmi = vmi.id, .created = stage_.now};
    }
    if (vmi.is_final()) {
        if (vmi.deleted != 0 && pods.empty() && !vmi.has_finalizer) {
            vmi = {};
        }
    } else if (!pods.contains(vmi.pod)) {
        vmi.phase = "Failed";
        vmi.ended = stage_.now;
    } else if (vmi.phase == "Running" && vmi.transfer && vmi.change == Change::none &&
               vmi.claims != vmi.transfer->from) {
        vmi.change = Change::active;  // requireVolumesUpdate
    }
}

}  // namespace scout::drain::disk_simulation
