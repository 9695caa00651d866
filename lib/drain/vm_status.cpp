// SPDX-License-Identifier: Apache-2.0
#include "drain/vm_status.h"

#include <string>
#include <string_view>

#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "drain/open_moves.h"

namespace scout::drain {

bool is_paused_on_error(const kube::Vmi& vmi) {
    const auto* paused = kube::find_condition(vmi.conditions, "Paused");
    return kube::is_true(paused) && paused->reason != "PausedByUser" &&
           paused->reason != "PausedByMigrationMonitor";
}

/// A guest that outlasts the grace period of a stop ends as Failed too.
std::string_view end_of(const kube::Vmi& vmi) {
    if (vmi.deletion && (!kube::is_final_phase(vmi.phase.view()) || vmi.ended > vmi.deletion)) {
        return by_owner;
    }
    if (vmi.phase == "Failed") {
        return "failed";
    }
    return vmi.phase == "Succeeded" ? by_poweroff : "";
}

std::string_view end_by_events(const cluster::Dump& dump, const WatchedVm& vm, bool has_succeeded) {
    const kube::SeenEvent* shutdown = nullptr;
    const kube::SeenEvent* stop = nullptr;
    const kube::SeenEvent* deletion = nullptr;
    for (const auto& event : dump.records.events) {
        if (event.uid == vm.uid && event.reason == "ShuttingDown") {
            shutdown = &event;
        } else if (event.uid == vm.uid && event.reason == "Stopped") {
            stop = &event;
        } else if (event.reason == "SuccessfulDelete" &&
                   event.message.view().ends_with(" " + vm.uid)) {
            deletion = &event;
        }
    }
    if (shutdown != nullptr) {
        // An owner's stop deletes the VMI first. Otherwise KubeVirt deletes it after its end.
        const bool is_deleted_later = deletion != nullptr && stop != nullptr &&
                                      deletion->first > shutdown->first &&
                                      deletion->first >= stop->first;
        return has_succeeded || is_deleted_later ? by_pod_stop : by_owner;
    }
    if (has_succeeded || stop != nullptr) {
        return !has_succeeded && stop->warning ? "failed" : by_poweroff;
    }
    return find_named(dump.objects.vmis, vm.vm) == nullptr && has_recovered(dump, vm.vm)
               ? by_owner
               : "unknown";
}

bool has_recovered(const cluster::Dump& dump, const std::string& name) {
    if (const auto* vmi = find_named(dump.objects.vmis, name)) {
        return cluster::is_running(*vmi) && !is_paused_on_error(*vmi);
    }
    // The run strategy Manual of an open disk move is not its owner's.
    if (open_move_of(dump.objects, name)) {
        return false;
    }
    const auto* vm = find_named(dump.records.vms, name);
    return vm == nullptr ||
           (vm->run_strategy != "Always" && !has_request(*vm, "Start") && vm->start_failures == 0);
}

}  // namespace scout::drain
