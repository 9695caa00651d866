// SPDX-License-Identifier: Apache-2.0
// Decides which step of its life a VM is in. The good states are listed; any other is a problem.
#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/collection.h"
#include "cluster/source/coverage.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

constexpr std::chrono::seconds default_shutdown_grace{30};

void add_unexpected_status(const VmFacts& vm, Code code, std::string text, Subject& out) {
    const auto since = vm.last_change();
    if (!vm.all->is_overdue(since, usual::reaction)) {
        set_state(out, State::changing, out.status);
        return;
    }
    out.add({.code = code,
             .cause = "unexpected-status",
             .summary = "a status that is not a known good one",
             .text = std::move(text),
             .remedy = {.text = "look at the newest Events and conditions",
                        .actions = {remedy::kubectl(fmt::format("describe {} {}",
                                                                vm.vm == nullptr ? "vmi" : "vm",
                                                                kubectl_name(vm.meta())))}},
             .since = since,
             .evidence = vm.evidence(std::nullopt),
             .root = vm.roots->controller});
}

void assess_deleted_vm(const VmFacts& vm, Subject& out) {
    set_state(out, State::changing, "deleting");
    const auto since = std::max(vm.vm->deletion, vm.last_change());
    if (!vm.all->is_overdue(since, usual::start)) {
        return;
    }
    auto evidence = vm.evidence(vm.vm->deletion);
    for (const auto& finalizer : vm.vm->finalizers) {
        evidence.push_back(fmt::format("the VM has the finalizer {}", finalizer.view()));
    }
    out.add({.code = Code::vm_stuck,
             .cause = "not-deleted",
             .summary = "a deletion that does not finish",
             .text = fmt::format("The VM has been deleted{}, and still exists.",
                                 vm.all->duration_since(vm.vm->deletion)),
             .remedy = {.text = "repair the controller that owns its finalizer, or finish its "
                                "snapshot or restore",
                        .actions = {remedy::kubectl("describe vm " + kubectl_name(vm.meta()))}},
             .since = vm.vm->deletion,
             .evidence = std::move(evidence),
             .root = vm.roots->controller});
}

void assess_stopped_vm(const VmFacts& vm, Subject& out) {
    const auto& status = vm.vm->status;
    set_state(out, State::healthy, status == "WaitingForReceiver" ? "waiting" : "stopped");
    auto disks = disks_before_start(vm);
    const auto is_error = [](const kube::Condition& each) {
        return kube::is_true(&each) &&
               (each.type == "Failure" || each.type == "ManualRecoveryRequired");
    };
    const auto error = std::ranges::find_if(vm.vm->conditions, is_error);
    if (disks.problem) {
        disks.problem->code = Code::vm_unhealthy;
        out.add(std::move(*disks.problem));
    } else if (error != vm.vm->conditions.end()) {
        out.add({.code = Code::vm_unhealthy,
                 .cause = "condition",
                 .summary = "a condition that reports an error",
                 .text = fmt::format("The VM is stopped, and has the condition {}.",
                                     error->type.view()),
                 .remedy = {.text = "repair what the condition's message names"},
                 .since = time_of(*error),
                 .evidence = {quote("the VM", *error)}});
    } else if (disks.preparing || (status == "Provisioning" && !vm.all->has_all("DataVolume"))) {
        set_state(out, State::changing, "provisioning");
    } else if (!status.empty() && status != "Stopped" && status != "WaitingForReceiver") {
        add_unexpected_status(
            vm, Code::vm_unhealthy,
            fmt::format("The VM has no VMI, but its status is '{}'.", status.view()), out);
    }
}

/// What could show that a start is well, when the VM's own objects report no error.
cluster::Inputs silent_start_needs(const VmFacts& vm) {
    const auto status = vm.vm == nullptr ? std::string_view{} : vm.vm->status.view();
    if (status == "Provisioning" || kube::is_true(vm.condition("Provisioning"))) {
        return {cluster::Input::data_volumes};
    }
    if (vm.vmi == nullptr && (status.empty() || status == "Starting")) {
        return {cluster::Input::vmis};
    }
    return vm.vmi != nullptr && vm.vmi->phase.empty() ? cluster::Inputs{cluster::Input::pods}
                                                      : cluster::Inputs{};
}

std::string_view start_step(const VmFacts& vm) {
    if (vm.vmi == nullptr) {
        return "no-vmi";
    }
    return vm.launcher() == nullptr && vm.vmi->phase != "Scheduling" ? "no-pod" : "not-started";
}

void assess_starting_vm(const VmFacts& vm, Subject& out) {
    assess_start(vm, out);
    // Until the VMI has a node, every step is virt-controller's, so waiting longer is of no use.
    if (out.status == "starting" && vm.roots->controller == controller_id &&
        (vm.vmi == nullptr || vm.vmi->node.empty())) {
        out.status = "down";
        out.add({.code = Code::vm_down,
                 .cause = std::string{start_step(vm)},
                 .summary = "a start that waits for virt-controller",
                 .text = "The VM does not start.",
                 .remedy = {.text = "repair virt-controller"},
                 .since = vm.last_change(),
                 .root = vm.roots->controller});
    }
    for (auto& problem : out.problems) {
        if (problem.root == controller_id) {
            problem.text += " It waits for virt-controller, which is down.";
        }
        if (problem.cause == start_step(vm) && problem.evidence.empty()) {
            problem.needs = silent_start_needs(vm);
        }
    }
}

/// An API server gives every object a UID and a creation time.
bool is_manifest(const VmFacts& vm) {
    return (vm.vm == nullptr || (vm.vm->meta.uid.empty() && !vm.vm->creation &&
                                 vm.vm->status.empty() && vm.vm->conditions.empty())) &&
           (vm.vmi == nullptr || (vm.vmi->meta.uid.empty() && !vm.vmi->creation &&
                                  vm.vmi->phase.empty() && vm.vmi->conditions.empty()));
}

void assess_without_vmi(const VmFacts& vm, Subject& out) {
    const auto& status = vm.vm->status;
    const bool had_vmi =
        status == "Running" || status == "Paused" || status == "Migrating" || status == "Stopping";
    const bool lacks_vmis = !vm.all->has_all("VirtualMachineInstance");
    const bool is_reported = status.view().starts_with("Err") ||
                             status.view().ends_with("BackOff") || status == "DataVolumeError";
    if ((had_vmi && (lacks_vmis || !cluster::has_whole_lists(vm.all->dump()))) ||
        (lacks_vmis && (status == "Starting" || (status.empty() && vm.vm->conditions.empty())))) {
        out.status = "unknown";
        out.missing = "its VirtualMachineInstance";
    } else if (vm.vm->deletion) {
        assess_deleted_vm(vm, out);
    } else if (vm.should_run() || (is_reported && vm.vm->run_strategy != "Halted")) {
        assess_starting_vm(vm, out);
    } else {
        assess_stopped_vm(vm, out);
    }
}

void assess_deleted_vmi(const VmFacts& vm, Subject& out) {
    set_state(out, State::changing, "stopping");
    const auto since = vm.vmi->deletion;
    if (!vm.all->is_overdue(
            since, vm.vmi->shutdown_grace.value_or(default_shutdown_grace) + usual::reaction)) {
        return;
    }
    const auto* pod = vm.launcher();
    const bool only_pod_remains = pod != nullptr && pod->is_final();
    const auto handler = vm.roots->without_handler.find(vm.vmi->node.view());
    out.add(
        {.code = Code::vm_stuck,
         .cause = "not-stopped",
         .summary = "a stop that does not finish",
         .text = fmt::format("The VM has been stopping{}, which is longer than its grace period.",
                             vm.all->duration_since(since)),
         .remedy =
             {.text =
                  only_pod_remains
                      ? "the guest has ended; find out from the kubelet's log why its pod remains, "
                        "which is often a volume or network that cannot be released"
                      : "check virt-handler, the kubelet and the storage on its node; removing "
                        "finalizers while QEMU runs can run the VM twice",
              .actions = {vm.query("why")}},
         .since = since,
         .evidence = vm.evidence(since),
         .root =
             handler == vm.roots->without_handler.end() ? vm.roots->controller : handler->second});
}

/// Whether the cluster stopped the pod, and not the guest or its owner.
bool was_disrupted(const VmFacts& vm) {
    const auto* pod = vm.launcher();
    return !vm.vmi->evacuation_node.empty() ||
           (pod != nullptr &&
            kube::is_true(kube::find_condition(pod->conditions, "DisruptionTarget")));
}

/// Whether the VMI failed before it ran, and not because its owner stopped it.
bool has_start_failed(const VmFacts& vm) {
    const auto& phases = vm.vmi->phases;
    const auto is_running = [](const kube::PhaseTime& each) { return each.phase == "Running"; };
    return vm.vmi->phase == "Failed" && !phases.empty() &&
           std::ranges::none_of(phases, is_running) && (!vm.vmi->deletion || vm.should_run());
}

void assess_ended_vmi(const VmFacts& vm, Subject& out) {
    const bool failed = vm.vmi->phase == "Failed";
    const auto strategy = vm.vm == nullptr ? std::string_view{} : vm.vm->run_strategy.view();
    const bool restarts = strategy == "Always" || (failed && strategy == "RerunOnFailure");
    const auto since = vm.phase_time();
    if (strategy == "Halted" || (!failed && !restarts && !was_disrupted(vm))) {
        set_state(out, State::healthy, "stopped");
    } else if (restarts && !vm.all->is_overdue(since, usual::reaction)) {
        set_state(out, State::changing, "restarting");
    } else {
        out.status = "down";
        out.add(
            {.code = Code::vm_down,
             .cause = restarts ? "not-restarted" : "ended",
             .summary = restarts ? "a restart that does not come"
                                 : "a stop that its owner did not ask for",
             .text = fmt::format("The VM has been down{}. Its VMI {}, and {}.",
                                 vm.all->duration_since(since), failed ? "failed" : "was shut down",
                                 restarts ? "KubeVirt has not replaced it"
                                          : "its run strategy does not restart it"),
             .remedy = {.text = restarts ? "check virt-controller" : "find the cause",
                        .actions = {vm.query("why")},
                        .alternatives = restarts ? std::vector<remedy::Alternative>{}
                                                 : std::vector{vm.then_start()}},
             .since = since,
             .evidence = vm.evidence(std::nullopt),
             .root = restarts ? vm.roots->controller : std::string{}});
    }
}

/// The VM's own status must agree with its running VMI.
void assess_running_status(const VmFacts& vm, Subject& out) {
    const auto& status = vm.vm->status;
    const bool agrees = status.empty() || status == "Running" ||
                        (status == "Paused" && kube::is_true(vm.condition("Paused"))) ||
                        (status == "Migrating" && vm.is_migrating());
    if (out.problems.empty() && (!agrees || vm.vm->run_strategy == "Halted" || vm.vm->deletion)) {
        add_unexpected_status(
            vm, Code::vm_unhealthy,
            fmt::format("The VMI runs, but the VM has the status '{}' and the run strategy '{}'.",
                        status.view(), vm.vm->run_strategy.view()),
            out);
    }
}

void assess_with_vmi(const VmFacts& vm, Subject& out) {
    const auto& phase = vm.vmi->phase;
    const bool has_ended = kube::is_final_phase(phase.view());
    const bool starts =
        phase.empty() || phase == "Pending" || phase == "Scheduling" || phase == "Scheduled";
    const auto lost = vm.roots->lost_nodes.find(vm.vmi->node.view());
    if (lost != vm.roots->lost_nodes.end() && (!has_ended || vm.vmi->deletion)) {
        out.status = "unreachable";
        out.add({.code = Code::vm_down,
                 .cause = "node-lost",
                 .summary = "a node that does not respond",
                 .text = fmt::format("The VM's node {} does not respond. The guest may still run "
                                     "there, so KubeVirt does not restart it.",
                                     lost->first),
                 .remedy = {.text = "bring the node back, or make sure that it is off and mark it "
                                    "as out of service"},
                 .root = lost->second});
    } else if (has_start_failed(vm) || (starts && !vm.vmi->deletion)) {
        assess_starting_vm(vm, out);
    } else if (vm.vmi->deletion) {
        assess_deleted_vmi(vm, out);
    } else if (has_ended) {
        assess_ended_vmi(vm, out);
    } else if (phase == "Running") {
        assess_running(vm, out);
        if (vm.vm != nullptr) {
            assess_running_status(vm, out);
        }
    } else if (phase == "WaitingForSync" &&
               (vm.is_migrating() ||
                (vm.vm != nullptr && vm.vm->run_strategy == "WaitAsReceiver"))) {
        set_state(out, State::changing, "waiting");
    } else {
        out.status = "down";
        add_unexpected_status(vm, Code::vm_down,
                              fmt::format("The VMI is in the phase '{}'.", phase.view()), out);
    }
}

/// These causes name a step. A known message in their evidence gives a better fix.
void refine_general_fixes(const VmFacts& vm, Subject& out) {
    constexpr auto general = std::to_array<std::string_view>(
        {"not-stopped", "not-deleted", "launcher-unhealthy", "launcher-terminating"});
    for (auto& problem : out.problems) {
        if (std::ranges::count(general, problem.cause) > 0 ||
            (problem.cause == "condition" && vm.vmi == nullptr)) {
            refine_fix(vm, problem);
        }
    }
}

}  // namespace

void assess_vms(const Facts& facts, const Roots& roots, std::vector<Subject>& out) {
    const cluster::Guard guard(facts.dump().objects);
    VmIndex(facts).each_vm(roots, [&guard, &out](const VmFacts& vm) {
        Subject subject{.kind = Kind::vm,
                        .id = (vm.vmi == nullptr ? "vm/" : "vmi/") + cluster::full_name(vm.meta())};
        if (is_manifest(vm)) {
            subject.status = not_created;
            subject.missing = "the VM as the cluster has it, with its status";
            subject.missing_input = vm.vm == nullptr ? cluster::Input::vmis : cluster::Input::vms;
        } else if (vm.vmi == nullptr) {
            assess_without_vmi(vm, subject);
        } else {
            subject.node = vm.vmi->node.str();
            assess_with_vmi(vm, subject);
        }
        refine_general_fixes(vm, subject);
        assess_disk_change(vm, guard, subject);
        assess_history(vm, subject);
        out.push_back(std::move(subject));
    });
}

}  // namespace scout::assess
