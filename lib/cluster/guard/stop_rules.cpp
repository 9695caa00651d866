// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/guard.h"
#include "cluster/guard/step.h"

namespace scout::cluster::guarding {
namespace {

bool is_without_vm(const Subject& vm) {
    return vm.vmi != nullptr && !vm.vmi->has_vm;
}

/// KubeVirt's own budget for a VMI only holds evictions back, so it does not count.
std::vector<const DisruptionBudget*> application_budgets(const Step& step) {
    const auto& vm = step.vm;
    const auto& labels = vm.pod == nullptr ? vm.vmi->labels : vm.pod->pod.labels;
    std::vector<const DisruptionBudget*> out;
    for (const auto& budget : in_namespace(step.objects().scheduling->budgets, vm.ns)) {
        if (budget.pods && !budget.pods->labels.contains("kubevirt.io/created-by") &&
            matches(*budget.pods, labels)) {
            out.push_back(&budget);
        }
    }
    return out;
}

}  // namespace

void missing_input(Step& step) {
    const auto& vm = step.vm;
    const auto lacks = [&step](std::string_view what) {
        step.add(Cost::unknown, fmt::format("The input lacks {}.", what));
    };
    if (step.has(does::start) && is_without_vm(vm)) {
        return;
    }
    if (!step.lookups->has_parts()) {
        lacks("the VM's template and claims");
    } else if (!vm.has_template() && !is_without_vm(vm)) {
        lacks(vm.vm == nullptr ? "the VirtualMachine object" : "the VM's template");
    } else if (vm.vmi_excerpt == nullptr && (vm.vmi != nullptr || vm.has_condition("Ready"))) {
        lacks("the VM's VMI");
    } else if (vm.has_guest() && vm.pod == nullptr &&
               pointer::has(vm.next, "/spec/updateVolumesStrategy")) {
        lacks("the launcher pod, which shows the claims that the guest uses");
    }
}

void no_vm(Step& step) {
    if (is_without_vm(step.vm)) {
        step.add(Cost::refused, "The VMI has no VirtualMachine, so it could not be started again.",
                 step.vm.vmi->controlled ? "Its owner replaces it if you delete it."
                                         : "Save its manifest, and create it again yourself.");
    }
}

void vm_deleted(Step& step) {
    if (step.vm.vm != nullptr && step.vm.vm->is_deleting) {
        step.add(Cost::refused,
                 "The VirtualMachine is being deleted, so it could not be started again.",
                 "Wait until it is gone, or save its data while it runs.");
    }
}

void run_strategy(Step& step) {
    const auto strategy = step.vm.run_strategy();
    if (strategy == "Once" || strategy == "WaitAsReceiver" ||
        (strategy == "Halted" && step.has(does::restart) && step.vm.vmi != nullptr)) {
        step.add(Cost::refused,
                 fmt::format("The VM has the run strategy {}, so it could not be started again.",
                             strategy),
                 "Let it finish, or change its run strategy first.");
    }
}

void guest_cluster_node(Step& step) {
    if (step.vm.has_guest() && is_guest_cluster_node(*step.vm.vmi)) {
        step.add(Cost::refused,
                 "The VM is a node of a guest cluster, and a stop would skip that node's drain.",
                 "Leave it to an eviction, which Cluster API completes within 10 minutes.");
    }
}

void kubevirt_down(Step& step) {
    if (step.vm.vm == nullptr) {
        return;
    }
    for (const auto component : step.lookups->view().index().down_in_cluster()) {
        step.add(
            Cost::refused,
            fmt::format("No {} pod is ready, and no VM starts without one.", to_string(component)),
            "Repair KubeVirt first.");
    }
}

void node_lost(Step& step) {
    const auto* node =
        step.vm.has_guest() ? named(step.objects().nodes, "", step.vm.vmi->node.view()) : nullptr;
    const auto* ready = node == nullptr ? nullptr : kube::find_condition(node->conditions, "Ready");
    if (ready != nullptr && !kube::is_true(ready)) {
        step.add(
            Cost::unknown,
            fmt::format("The node {} is not ready, so a stop may hang while the guest runs on.",
                        node->meta.name),
            "Bring the node back first, or make sure that it is off.", "node/" + node->meta.name);
    }
}

void paused(Step& step) {
    if (step.vm.has_guest() && step.vm.has_condition("Paused")) {
        step.add(Cost::loses_state,
                 "The VM is paused, so it is killed without a shutdown and its memory is lost.",
                 "Unpause it first.");
    }
    if (step.has(does::start) &&
        pointer::text(step.vm.next, "/spec/template/spec/startStrategy") == "Paused") {
        step.add(Cost::downtime, "The VM starts paused, until you unpause it.");
    }
}

void firmware_state(Step& step) {
    const auto is_lost = [&vm = step.vm](const std::string& path) {
        const auto& now = pointer::at(vm.running, "/spec/domain" + path);
        const auto& next = pointer::at(vm.next, "/spec/template/spec/domain" + path);
        const boost::json::value off(false);
        return vm.has_guest() && !now.is_null() && pointer::at(now, "/enabled") != off &&
               (!pointer::is_true(now, "/persistent") || pointer::at(next, "/persistent") == off);
    };
    if (is_lost("/devices/tpm")) {
        step.add(Cost::loses_state, "The keys in its TPM are lost, because it is not persistent.");
    }
    if (is_lost("/firmware/bootloader/efi")) {
        step.add(Cost::loses_state,
                 "Its EFI boot entries are lost, because they are not persistent.");
    }
}

void staged_change(Step& step) {
    if (step.vm.has_guest() && step.vm.has_condition("RestartRequired")) {
        step.add(Cost::downtime, "A pending change of the VM takes effect (RestartRequired).");
    }
}

void disruption_budget(Step& step) {
    const auto& vm = step.vm;
    if (!vm.has_guest() || (vm.pod != nullptr && !vm.pod->ready)) {
        return;
    }
    const auto budgets = application_budgets(step);
    for (const auto* budget : budgets) {
        const auto& name = budget->meta.name;
        if (!budget->allowed) {
            step.add(Cost::unknown, fmt::format("The PodDisruptionBudget {} has no status.", name),
                     {}, step.ref("pdb", name));
        } else if (step.earlier->stopped[budget] >= *budget->allowed) {
            step.add(Cost::refused,
                     fmt::format("The PodDisruptionBudget {} allows no further member to be down.",
                                 name),
                     *budget->allowed > 0 ? "Take its members down one after the other."
                                          : "Add a ready member first, or relax the budget.",
                     step.ref("pdb", name));
        }
    }
    const auto prevents = [](const auto& risk) { return risk.cost >= Cost::unknown; };
    if (std::ranges::none_of(step.risks, prevents)) {
        for (const auto* budget : budgets) {
            ++step.earlier->stopped[budget];
        }
    }
}

}  // namespace scout::cluster::guarding
