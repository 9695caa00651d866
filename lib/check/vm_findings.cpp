// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "check/findings.h"
#include "cluster/advice/remedies.h"
#include "cluster/model/evacuation_rules.h"
#include "migration/remedy/remedy.h"

namespace scout::check {
namespace {

using migration::ProtectionVerdict;

/// Unless another finding already says why the VM does not move.
void find_failing_migrations(const Evaluation& input, Findings& out) {
    for (const auto& subject : input.assessment().subjects) {
        const auto problem =
            std::ranges::find(subject.problems, Code::migration_failing, &Problem::code);
        if (subject.kind != assess::Kind::vm || problem == subject.problems.end()) {
            continue;
        }
        const std::string vm{subject.name()};
        if (!out.has(Code::migration_stuck, vm) && !out.has(Code::drain_blocked, vm) &&
            !out.has(Code::platform_stops_vm, vm)) {
            out.add(*problem, subject.id);
        }
    }
}

bool is_protection_off(const Evaluation& input) {
    const auto& objects = input.dump.objects;
    const auto lacks_hook = [](const cluster::VmProtection& vm) {
        return vm.mechanism == cluster::Mechanism::none;
    };
    std::vector<std::string> errors;
    const auto rules =
        cluster::evacuation_rules(cluster::config_in_force(objects.configs),
                                  cluster::kubevirt_in_force(objects.kubevirts), errors);
    return rules.mode != cluster::EvacuationMode::act && !input.protection().vms.empty() &&
           std::ranges::all_of(input.protection().vms, lacks_hook);
}

std::string protection_summary(ProtectionVerdict verdict) {
    switch (verdict) {
        case ProtectionVerdict::too_big:
            return "a migration that would take too long for a stopping pod";
        case ProtectionVerdict::not_migratable:
            return "no migration once the pod is stopping";
        case ProtectionVerdict::strategy:
            return "an eviction strategy that allows no migration";
        case ProtectionVerdict::no_hook:
            return "a launcher pod without the preStop hook";
        case ProtectionVerdict::kubevirt_down:
            return "a KubeVirt component that is down";
        case ProtectionVerdict::no_target:
            return "no node to migrate to";
        case ProtectionVerdict::node_not_ready:
            return "a node that is not ready";
        default:
            return "protection that could not be checked";
    }
}

Problem protection_problem(const cluster::VmProtection& vm) {
    const auto verdict = vm.answer.verdict;
    const bool unknown = verdict == ProtectionVerdict::unknown;
    Problem problem{
        .code = unknown ? Code::not_checked : Code::vm_unprotected,
        .cause = unknown ? "protection" : std::string{to_string(verdict)},
        .summary = protection_summary(verdict),
        .text = fmt::format("{}, because {}.",
                            unknown ? "The VM's protection is unknown"
                                    : "The VM would shut down if its node stopped its pod",
                            vm.answer.why),
        .remedy = cluster::protection_remedy(vm)};
    if (vm.advice.empty() && unknown) {
        problem.remedy.text = "check the installation";
        problem.remedy.actions = {remedy::scoutctl("doctor")};
    } else if (vm.advice.empty()) {
        problem.remedy.text = "make the VM migratable, or accept that it shuts down with its pod";
        problem.remedy.actions = {remedy::scoutctl("where " + shell_word(vm.vmi))};
    }
    return problem;
}

Problem partial_protection(const cluster::VmProtection& vm) {
    return {.code = Code::vm_partly_protected,
            .cause = "stop-causes",
            .summary = "protection against only some causes of a stop",
            .text = fmt::format("The VM is protected, but not against {}.",
                                migration::causes_text(vm.answer.not_against)),
            .remedy = {.text = vm.advice}};
}

std::string protection_root(const cluster::VmProtection& vm, const Roots& roots) {
    auto root = roots.lost_node_of(vm.vmi);
    const auto verdict = vm.answer.verdict;
    if (root.empty() && verdict == ProtectionVerdict::kubevirt_down) {
        root = roots.of_workload(vm.vmi);
        return root.empty() ? roots.with_code(Code::kubevirt_unhealthy) : root;
    }
    const bool needs_scout =
        verdict == ProtectionVerdict::unknown || verdict == ProtectionVerdict::no_hook;
    return root.empty() && needs_scout ? roots.with_code(Code::scout_down) : root;
}

void find_unprotected_vms(const Evaluation& input, Findings& out) {
    if (is_protection_off(input)) {
        out.add({.code = Code::protection_off,
                 .cause = "off",
                 .summary = "protection that is off or not installed",
                 .text = "VM protection is off or not installed, so a VM shuts down when its node "
                         "stops its pod.",
                 .remedy = {.text = "install virt-scout and set evacuation.mode to act",
                            .actions = {remedy::scoutctl("doctor")}}});
        return;
    }
    for (const auto& vm : input.protection().vms) {
        const auto verdict = vm.answer.verdict;
        const bool same_cause = verdict == ProtectionVerdict::not_migratable ||
                                verdict == ProtectionVerdict::strategy ||
                                verdict == ProtectionVerdict::no_target;
        const bool times_out =
            (verdict == ProtectionVerdict::too_big || verdict == ProtectionVerdict::unknown) &&
            out.has(Code::will_not_converge, vm.vmi);
        const bool keeps_failing =
            verdict == ProtectionVerdict::unknown && out.has(Code::migration_failing, vm.vmi);
        if (vm.answer.is_partial()) {
            out.add_vm(partial_protection(vm), vm.vmi);
        } else if (verdict != ProtectionVerdict::guarded && !times_out && !keeps_failing &&
                   !(same_cause && is_known_to_stay(out, vm.vmi))) {
            auto problem = protection_problem(vm);
            problem.root = protection_root(vm, out.roots());
            out.add_vm(std::move(problem), vm.vmi);
        }
    }
}

}  // namespace

void find_vm_problems(const Evaluation& input, Findings& out) {
    find_failing_migrations(input, out);
    find_unprotected_vms(input, out);
}

}  // namespace scout::check
