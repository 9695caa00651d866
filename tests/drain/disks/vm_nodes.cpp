// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "tests/drain/disks/vm.h"

namespace scout::drain::disk_simulation {

/// The scheduler and the kubelets.
void Vm::sync_pods() {
    std::erase_if(pods, [](const auto& each) {
        return each.second.deleted != 0 && each.second.phase != "Running";
    });
    for (auto& [id, pod] : pods) {
        if (pod.deleted != 0) {
            if (id != guest_pod_ && !(is_copying() && id == job_.target_pod)) {
                exit_pod(id, "Failed");
            }
        } else if (pod.phase == "Pending" && pod.node.empty()) {
            schedule(pod);
        } else if (pod.phase == "Pending") {
            pod.phase = "Running";
        }
    }
}

void Vm::schedule(Launcher& pod) {
    for (const auto& each : stage_.machines) {
        const auto& node = each.first;
        if (!each.second.cordoned && node != vmi.node &&
            (pod.selector.empty() || pod.selector == node) &&
            std::ranges::all_of(pod.claims, [this, &node](const auto& claim) {
                return storage_.is_reachable(claim, node);
            })) {
            pod.node = node;
        }
    }
    pod.is_unschedulable = pod.node.empty();
    if (pod.is_unschedulable) {
        stage_.after(3 * second, [this] { commit(); });
    }
}

/// The kubelet reports the exit later.
void Vm::exit_pod(int id, const std::string& phase) {
    if (exited_pods_.insert(id).second) {
        stage_.after(stage_.dice.between(second / 2, 3 * second), [this, id, phase] {
            if (pods.contains(id) && !pods.at(id).node.empty()) {
                pods.at(id).phase = phase;
                commit();
            }
        });
    }
}

bool Vm::has_only_shared_or_copied(const std::optional<Transfer>& transfer) const {
    for (std::size_t i = 0; i < vmi.claims.size(); ++i) {
        if (!storage_.claims.at(vmi.claims[i]).is_shared &&
            (!transfer || transfer->from[i] == transfer->to[i])) {
            return false;
        }
    }
    return true;
}

/// virt-handler: vm.go. A domain that has left the node looks like one that has crashed.
void Vm::sync_domain() {
    if (vmi.phase == "Scheduling" && vmi.deleted == 0 && pods.at(vmi.pod).phase == "Running") {
        boot();
    }
    const bool has_job = job_.migration == vmi.state.migration && job_.stage == Job::switched &&
                         vmi.state.ended == 0;
    if (vmi.phase != "Running" || (vmi.deleted == 0 && (vmi.is_migrating() || has_job))) {
        return;
    }
    if (guest_pod_ == vmi.pod) {
        update_migratable(false);
        return;
    }
    const bool is_clean = last_guest_pod_ == vmi.pod && !has_crashed;
    vmi.phase = is_clean ? "Succeeded" : "Failed";
    vmi.ended = stage_.now;
    post_event(is_clean ? "Normal" : "Warning", "Stopped",
               is_clean ? "The VirtualMachineInstance was shut down."
                        : "The VirtualMachineInstance crashed.",
               vmi.node);
}

void Vm::update_migratable(bool is_new) {
    const bool was_migratable =
        std::exchange(vmi.is_migratable, has_only_shared_or_copied(vmi.transfer));
    if (!vmi.is_migratable && (was_migratable || is_new)) {
        post_event("Warning", "Migrated",
                   fill("EvictionStrategy is set but vmi is not migratable; cannot migrate VMI: "
                        "PVC $ is not shared",
                        {vmi.claims.front()}),
                   vmi.node);
    }
}

void Vm::boot() {
    static const std::map<Content, std::string> harms{{Content::blank, "boot-from-blank"},
                                                      {Content::partial, "boot-from-partial"},
                                                      {Content::stale, "boot-from-stale"}};
    ++boots;
    guest_pod_ = vmi.pod;
    vmi.phase = "Running";
    vmi.node = guest_node();
    post_event("Normal", "Started", "VirtualMachineInstance started.", vmi.node);
    update_migratable(true);
    for (const auto& claim : pods.at(vmi.pod).claims) {
        if (const auto content = storage_.claims.at(claim).content; content != Content::newest) {
            stage_.harm(harms.at(content), claim);
        }
    }
}

/// A copy goes on while the guest shuts down.
void Vm::shut_down_later() {
    if (runs()) {
        post_event("Normal", "ShuttingDown", "Signaled Graceful Shutdown", guest_node());
        stage_.after(stage_.dice.between(second, 4 * second), [this, boot = boots] {
            if (boot == boots) {
                end_guest(false);
            }
        });
    }
}

bool Vm::end_guest(bool crashes) {
    if (!runs()) {
        return false;
    }
    if (is_copying()) {
        stage_.count("end-during-copy");
    } else if (job_.target_pod == guest_pod_ && !vmi.state.completed) {
        stage_.count(vmi.state.ready == 0 ? "end-after-unreported-switch" : "end-after-switch");
    }
    stage_.log(name + " guest ends on " + guest_node());
    ++ends;
    has_crashed = crashes;
    last_guest_pod_ = std::exchange(guest_pod_, 0);
    // A launcher whose QEMU was killed exits with 0.
    exit_pod(last_guest_pod_, crashes && stage_.dice.chance(50) ? "Failed" : "Succeeded");
    fail_copy("virError(Code=9, Domain=10, Message='operation failed: domain is not running')");
    commit();
    return true;
}

}  // namespace scout::drain::disk_simulation
