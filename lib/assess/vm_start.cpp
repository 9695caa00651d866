// SPDX-License-Identifier: Apache-2.0
// A VM that should run, and does not run yet.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

constexpr std::int64_t repeated_start_failures = 2;

bool is_crash_looping(const VmFacts& vm) {
    return vm.vm != nullptr && (vm.vm->start_failures >= repeated_start_failures ||
                                vm.vm->status == "CrashLoopBackOff");
}

Problem crash_loop(const VmFacts& vm) {
    Problem problem{
        .code = Code::vm_down,
        .cause = "crash-loop",
        .summary = "repeated failures to start",
        .text = fmt::format("The VM fails to start. KubeVirt has counted {} failures in a row.",
                            vm.vm->start_failures),
        .remedy = {.text = "read the launcher's log of the next attempt, and correct what it names",
                   .actions = {vm.query("why")}},
        .evidence = vm.evidence(std::nullopt)};
    if (vm.vm->start_failures < repeated_start_failures) {
        problem.text = "The VM failed to start, and KubeVirt waits before the next attempt.";
    }
    apply_signature(problem);
    return problem;
}

/// The step at which the start stands, if no message says more.
Problem stalled_start(const VmFacts& vm, std::optional<WallTime> since) {
    const auto duration = vm.all->duration_since(since);
    Problem problem{.code = Code::vm_down,
                    .cause = "not-started",
                    .summary = "a start that does not finish",
                    .remedy = {.text = "correct what the evidence or the newest Events name",
                               .actions = {remedy::kubectl(
                                   fmt::format("describe {} {}", vm.vmi == nullptr ? "vm" : "vmi",
                                               kubectl_name(vm.meta())))}},
                    .since = since,
                    .evidence = vm.evidence(vm.vmi == nullptr ? std::nullopt : vm.vmi->creation)};
    const bool lacks_pod = vm.vmi != nullptr && vm.launcher() == nullptr && vm.vmi->node.empty() &&
                           vm.vmi->phase != "Scheduling";
    if (vm.vmi == nullptr) {
        problem.cause = "no-vmi";
        problem.summary = "a VMI that KubeVirt does not create";
        problem.text = fmt::format("The VM should run, but has had no VMI{}. Its status is '{}'.",
                                   duration, vm.vm->status.view());
        if (!vm.vm->restore.empty()) {
            problem.evidence.push_back(
                fmt::format("the restore {} is in progress", vm.vm->restore.view()));
        }
    } else if (lacks_pod) {
        problem.cause = "no-pod";
        problem.summary = "a launcher pod that KubeVirt does not create";
        problem.text =
            fmt::format("The VM has been starting{}, and has no launcher pod.", duration);
    } else {
        problem.text = fmt::format("The VM has been starting{}. Its VMI is in the phase '{}'.",
                                   duration, vm.vmi->phase.view());
    }
    return problem;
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

bool waits_for_scheduler(const VmFacts& vm) {
    const auto* pod = vm.launcher();
    return pod != nullptr ? pod->node.empty() : vm.vmi != nullptr && vm.vmi->phase == "Scheduling";
}

}  // namespace

void assess_start(const VmFacts& vm, Subject& out) {
    auto disks = disks_before_start(vm);
    if (disks.problem || is_crash_looping(vm)) {
        out.status = "down";
        out.add(disks.problem ? std::move(*disks.problem) : crash_loop(vm));
        return;
    }
    const auto since = vm.vmi == nullptr ? vm.last_change() : vm.vmi->creation;
    auto problem = stalled_start(vm, since);
    const bool is_known = apply_signature(problem);
    const bool has_failed = vm.vmi != nullptr && vm.vmi->phase == "Failed";
    const auto limit = is_known ? usual::reaction : usual::start;
    if (!has_failed && ((disks.preparing && !is_known) || !vm.all->is_overdue(since, limit))) {
        set_state(out, State::changing, disks.preparing ? "provisioning" : "starting");
        return;
    }
    if (has_failed) {
        problem.text = fmt::format("The VM failed to start{}.",
                                   is_known ? " because of " + problem.summary : "");
    } else if (is_known) {
        problem.text = fmt::format("The VM has not started{} because of {}.",
                                   vm.all->duration_since(since), problem.summary);
    }
    if (!is_known || problem.cause == "webhook") {
        problem.root = root_of_start(vm);
    }
    if (is_known) {
        problem.remedy.actions = {vm.query(waits_for_scheduler(vm) ? "where" : "why")};
    }
    out.status = "down";
    out.add(std::move(problem));
}

}  // namespace scout::assess
