// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/vm_stops.h"

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "cluster/evacuation/in_drain.h"
#include "cluster/guard/guard.h"
#include "rehearsal/causes.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/procedure.h"

namespace scout::rehearsal {
namespace {

void stop_by_platform(Workload& vm, std::string_view cause, bool restarts) {
    vm.in_drain = cluster::InDrain::shut_down;
    vm.stop_cause = cause;
    vm.restarts = restarts;
}

/// The cause for which the upgrade stops the VM without an attempt to migrate it, if any.
std::string_view cause_of_early_stop(const Procedure& procedure, bool is_pinned,
                                     const Workload& vm) {
    if (procedure.skips_drain) {
        return "no-other-node";
    }
    if (vm.vmi->traits.host_devices) {
        return "host-device";
    }
    if (is_pinned || vm.vmi->node_selector.contains(hostname_label)) {
        return "pinned";
    }
    return vm.vmi->node_selector.empty() ? "" : "node-selector";
}

}  // namespace

bool asks_for_shutdown(const Procedure& procedure, const Workload& vm) {
    return vm.vmi->labels.find(procedure.platform->maintenance_label)
        .value_or("")
        .starts_with("Shutdown");
}

bool is_guest_provider_down(const cluster::SchedulingObjects& objects) {
    bool has_pods = false;
    for (const auto& each : objects.pods) {
        if (each.pod.labels.find("cluster.x-k8s.io/provider").value_or("").ends_with("kubevirt")) {
            if (each.ready) {
                return false;
            }
            has_pods = true;
        }
    }
    return has_pods;
}

bool is_left_to_machine(const Procedure& procedure, const SharedMap& labels) {
    return procedure.is_upgrade && labels.find(procedure.platform->drain_label) == "skip";
}

bool leave_to_cluster_api(const Procedure& procedure, Workload& vm) {
    vm.is_guest_node = !procedure.stops_vms() && cluster::is_guest_cluster_node(*vm.vmi);
    if (vm.is_guest_node) {
        stop_by_platform(vm, guest_node_cause, vm.restarts);
    }
    return vm.is_guest_node;
}

void apply_platform(const Procedure& procedure, bool is_pinned, Workload& vm) {
    const auto label = vm.vmi->labels.find(procedure.platform->maintenance_label).value_or("");
    // The platform stops a VM through its VirtualMachine.
    const bool can_stop = vm.vmi->has_vm;
    if (const auto cause = cause_of_early_stop(procedure, is_pinned, vm);
        can_stop && procedure.stops_vms() && !cause.empty()) {
        stop_by_platform(vm, cause, false);
    } else if (is_left_to_machine(procedure, vm.pod == nullptr ? vm.vmi->labels : vm.pod->labels)) {
        stop_by_platform(vm, "drain-skipped", vm.restarts);
    } else if (can_stop && !procedure.is_upgrade && asks_for_shutdown(procedure, vm)) {
        stop_by_platform(vm, "maintenance-label", label != "Shutdown");
    } else if (procedure.stops_vms() && vm.in_drain == cluster::InDrain::shut_down) {
        // KubeVirt creates no migration that could fail, and nothing evicts the launcher.
        if (vm.obstacles.empty()) {
            vm.obstacle_names.emplace_back(obstacle_cause(vm));
        }
        vm.obstacles.push_back(
            fmt::format("KubeVirt does not evacuate it, and {}'s upgrade waits until it is stopped",
                        procedure.platform->title));
        vm.in_drain = cluster::InDrain::moved;
    }
}

std::string shutdown_reason(const Procedure& procedure, const Workload& vm) {
    if (vm.stop_cause == guest_node_cause) {
        return "Cluster API drains the guest's node for up to 10 minutes, and then shuts the VM "
               "down";
    }
    if (vm.stop_cause == "drain-skipped") {
        return fmt::format(
            "its launcher has the label {}=skip, so {} deletes the machine while the guest runs",
            procedure.platform->drain_label, procedure.platform->title);
    }
    if (vm.stop_cause == "maintenance-label") {
        return fmt::format("its label {} tells {}'s maintenance mode to stop it",
                           procedure.platform->maintenance_label, procedure.platform->title);
    }
    if (!vm.stop_cause.empty()) {
        return fmt::format(
            "it {}, so {}'s upgrade stops it; without the setting restoreVM, the upgrade does not "
            "begin",
            predicate(vm.stop_cause, 1), procedure.platform->title);
    }
    return fmt::format("its eviction strategy is {}{}", vm.strategy,
                       vm.strategy == "None" ? "" : ", and it is not live-migratable");
}

}  // namespace scout::rehearsal
