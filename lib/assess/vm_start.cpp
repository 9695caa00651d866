// SPDX-License-Identifier: Apache-2.0
// A VM that should run, and does not run yet.
#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/start_steps.h"
#include "assess/vm_facts.h"
#include "base/text/shell_word.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

/// KubeVirt forgets the failures as soon as a VMI runs.
bool is_crash_looping(const VmFacts& vm) {
    return vm.vm != nullptr && (vm.vm->start_failures > 0 || vm.vm->status == "CrashLoopBackOff");
}

bool has_vmi_failed(const VmFacts& vm) {
    return vm.vmi != nullptr && vm.vmi->phase == "Failed";
}

/// The time for a start runs from when the last disk became ready.
std::optional<WallTime> start_time(const VmFacts& vm) {
    auto since = vm.vmi == nullptr ? vm.last_change() : vm.vmi->creation;
    for (const auto& each : vm.vmi == nullptr ? vm.vm->volumes : vm.vmi->volumes) {
        const auto* volume = vm.index->data_volume(vm, each.claim.view());
        const auto* ready =
            volume == nullptr ? nullptr : kube::find_condition(volume->conditions, "Ready");
        if (kube::is_true(ready)) {
            since = std::max(since, time_of(*ready));
        }
    }
    return since;
}

/// While a disk is prepared, the scheduler and the kubelet complain about it. Only a refusal of the
/// VM's own objects is a cause then.
bool is_start_on_time(const VmFacts& vm, const UnmetStep& step, bool prepares_disk) {
    constexpr auto refusals = std::to_array<std::string_view>(
        {"quota", "webhook", "refused", "pod-security", "missing-network", "device-not-permitted"});
    const auto silent = step.is_pulling ? usual::image_pull : usual::start;
    return (prepares_disk && std::ranges::count(refusals, step.cause.cause->name()) == 0) ||
           !vm.all->is_overdue(start_time(vm), step.is_reported ? usual::reaction : silent);
}

/// `reason` is empty if none is known.
std::string start_text(const VmFacts& vm, const Problem& problem, const std::string& reason) {
    const auto because = reason.empty() ? "" : " because of " + reason;
    const auto duration = vm.all->duration_since(problem.since);
    if (is_crash_looping(vm) && vm.vm->start_failures > 1) {
        return fmt::format("The VM fails to start{}. KubeVirt has counted {} failures in a row.",
                           because, vm.vm->start_failures);
    }
    if (is_crash_looping(vm) || has_vmi_failed(vm)) {
        return fmt::format("The VM failed to start{}.{}", because,
                           is_crash_looping(vm) ? " KubeVirt tries again." : "");
    }
    if (!reason.empty()) {
        return fmt::format("The VM has not started{}{}.", duration, because);
    }
    if (vm.vmi == nullptr) {
        return fmt::format("The VM should run, but has had no VMI{}. Its status is '{}'.", duration,
                           vm.vm->status.view());
    }
    return problem.cause == "no-pod"
               ? fmt::format("The VM has been starting{}, and has no launcher pod.", duration)
               : fmt::format("The VM has been starting{}. Its VMI is in the phase '{}'.", duration,
                             vm.vmi->phase.view());
}

std::string root_of_start(const VmFacts& vm) {
    const auto* pod = vm.launcher();
    if (pod != nullptr && !pod->node.empty()) {
        for (const auto* nodes : {&vm.roots->lost_nodes, &vm.roots->without_handler}) {
            if (const auto found = nodes->find(pod->node.view()); found != nodes->end()) {
                return found->second;
            }
        }
    }
    return vm.roots->controller;
}

/// Empty if virt-handler works on some node.
std::string root_of_handler_outage(const VmFacts& vm) {
    const auto& broken = vm.roots->without_handler;
    const auto is_broken = [&broken](const auto& pod) { return broken.contains(pod.node.view()); };
    return !broken.empty() && std::ranges::all_of(vm.all->records().handlers, is_broken)
               ? broken.begin()->second
               : std::string{};
}

bool waits_for_scheduler(const VmFacts& vm) {
    const auto* pod = vm.launcher();
    return pod != nullptr ? pod->node.empty() : vm.vmi != nullptr && vm.vmi->phase == "Scheduling";
}

void add_start_commands(const VmFacts& vm, const UnmetStep& step, Problem& problem) {
    const auto* pod = vm.launcher();
    auto& actions = problem.remedy.actions;
    if (pod != nullptr) {
        add_log_command(*pod, problem);
    }
    if (pod != nullptr && actions.empty() && !step.container.empty()) {
        actions.emplace_back(remedy::kubectl(
            fmt::format("logs {} -c {}", kubectl_name(pod->meta), shell_word(step.container))));
    }
    if (step.is_reported || is_crash_looping(vm)) {
        actions.emplace_back(vm.query(waits_for_scheduler(vm) ? "where" : "why"));
    } else if (actions.empty()) {
        actions.emplace_back(remedy::kubectl(fmt::format(
            "describe {} {}", vm.vmi == nullptr ? "vm" : "vmi", kubectl_name(vm.meta()))));
    }
}

Problem start_problem(const VmFacts& vm, const UnmetStep& step) {
    Problem problem{.code = Code::vm_down,
                    .since = is_crash_looping(vm) ? std::nullopt : start_time(vm),
                    .evidence = step.evidence};
    const auto reason = apply_cause(step.cause, vm.launcher(), problem);
    const bool is_known = step.is_reported || !step.cause.cause->is_general;
    problem.text = start_text(vm, problem, is_known ? reason : "") +
                   (step.detail.empty() ? "" : " " + step.detail);
    if (vm.vmi == nullptr && !vm.vm->restore.empty()) {
        problem.evidence.push_back(
            fmt::format("the restore {} is in progress", vm.vm->restore.view()));
    }
    if (!is_crash_looping(vm) && (!step.is_reported || problem.cause == "webhook")) {
        problem.root = root_of_start(vm);
    }
    if (step.cause.cause->key == "unschedulable/handler") {
        problem.root = root_of_handler_outage(vm);
    }
    add_start_commands(vm, step, problem);
    return problem;
}

/// A VM that fails again and again is mostly between two attempts, or early in the next one.
UnmetStep deciding_step(const VmFacts& vm) {
    auto step = first_unmet_step(vm);
    const bool loops = is_crash_looping(vm);
    const bool has_own_cause =
        vm.vmi != nullptr &&
        (step.is_reported || (!step.cause.cause->is_general &&
                              (has_vmi_failed(vm) || !is_start_on_time(vm, step, false))));
    if (has_own_cause || (!loops && !has_vmi_failed(vm))) {
        return step;
    }
    auto earlier = step_of_earlier_attempts(vm);
    return loops || earlier.is_reported ? earlier : step;
}

}  // namespace

void assess_start(const VmFacts& vm, Subject& out) {
    auto disks = disks_before_start(vm);
    if (disks.problem) {
        out.status = "down";
        out.add(std::move(*disks.problem));
        return;
    }
    const auto step = deciding_step(vm);
    if (!is_crash_looping(vm) && !has_vmi_failed(vm) &&
        is_start_on_time(vm, step, disks.preparing)) {
        set_state(out, State::changing, disks.preparing ? "provisioning" : "starting");
        return;
    }
    out.status = "down";
    out.add(start_problem(vm, step));
}

}  // namespace scout::assess
