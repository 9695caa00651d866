// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "check/findings.h"
#include "cluster/model/evacuation_rules.h"

// The order of the functions matters: a VM's problem is reported under the first code that fits.
namespace scout::check {
namespace {

using migration::ProtectionVerdict;
using migration::StuckState;

constexpr std::size_t repeated_failures = 2;
constexpr std::chrono::hours failure_window{24};

/// Whether a finding already says that the VM does not leave its node by migration.
bool is_known_to_stay(const Findings& findings, const std::string& vmi) {
    return findings.has(Code::drain_blocked, vmi) || findings.has(Code::drain_shuts_down, vmi) ||
           findings.has(Code::vm_cannot_migrate, vmi);
}

void find_stuck_vms(const Input& input, Findings& out) {
    for (const auto& stuck : input.stuck) {
        if (stuck.state == StuckState::being_moved) {
            continue;
        }
        const bool waits = stuck.state == StuckState::queued ||
                           stuck.state == StuckState::external ||
                           stuck.state == StuckState::already_moved;
        out.add_vm(
            {.code = waits ? Code::migration_waiting : Code::migration_stuck,
             .text = fmt::format("The migration or evacuation is in state {}, and waits for: {}.",
                                 to_string(stuck.state), stuck.waiting_for),
             .fix = stuck.advice,
             .command = "why"},
            stuck.vmi);
    }
}

void find_drain_blockers(const Input& input, Findings& out) {
    for (const auto& blocker : input.drain.blockers) {
        out.add({.code = Code::drain_blocked,
                 .text = fmt::format("A rolling drain would hang at node {} (step {} of {}): {}.",
                                     blocker.node, blocker.step + 1, input.drain.steps.size(),
                                     fmt::join(blocker.reasons, "; ")),
                 .fix = blocker.fix},
                blocker.pod ? "pod" : "vmi", blocker.pod.value_or(blocker.vmi));
    }
    for (const auto& shutdown : input.drain.shutdowns) {
        out.add_vm({.code = Code::drain_shuts_down,
                    .text = fmt::format("A drain would shut the VM down: {}.", shutdown.reason),
                    .fix = "to keep it running, make it migratable and set evictionStrategy: "
                           "LiveMigrate in the VM's template",
                    .command = "where"},
                   shutdown.vmi);
    }
}

Problem may_fail_problem() {
    return {.code = Code::migration_may_fail,
            .text = "KubeVirt may send the VM to a node where the migration fails.",
            .fix =
                "keep the VM off those nodes with a node selector, or give it a CPU model that "
                "all nodes can run",
            .command = "where"};
}

void find_limited_reach(const Input& input, Findings& out) {
    for (const auto& vm : input.reach.vms) {
        if (is_known_to_stay(out, vm.vmi)) {
            continue;
        }
        if (vm.gaps > 0) {
            out.add_vm(may_fail_problem(), vm.vmi);
        } else if (vm.verdict() == migration::Verdict::cannot &&
                   !out.has(Code::migration_stuck, vm.vmi)) {
            out.add_vm({.code = Code::vm_cannot_migrate,
                        .text = "The VM cannot migrate to any node now.",
                        .command = "where"},
                       vm.vmi);
        } else if (vm.verdict() == migration::Verdict::unknown && input.missing.empty() &&
                   input.drain.unknowns.empty()) {
            out.add_vm({.code = Code::not_checked,
                        .text = "It is unknown whether the VM can migrate.",
                        .command = "where"},
                       vm.vmi);
        }
    }
}

Problem drain_risk(const rehearsal::Warning& warning, const Input& input) {
    if (warning.code == "pod-lost") {
        return {.code = Code::drain_deletes_pod,
                .text = "A drain would delete the pod, and no controller recreates it.",
                .fix = "run it under a controller, or delete it before the drain"};
    }
    auto fix = "for details, run: " + input.commands.query("drain-plan --all");
    if (warning.code == "may-hang") {
        return {.code = Code::drain_may_block,
                .text = fmt::format("A rolling drain may hang: {}.", warning.text),
                .fix = std::move(fix)};
    }
    if (warning.code == "may-fail") {
        return {.code = Code::migration_may_fail,
                .text =
                    "During a rolling drain, KubeVirt may send the VM to a node where the "
                    "migration fails.",
                .fix = std::move(fix)};
    }
    return {
        .code = Code::drain_may_block,
        .text = "A rolling drain may hang if the scheduler chooses other targets than expected.",
        .fix = std::move(fix)};
}

void find_drain_risks(const Input& input, Findings& out) {
    std::set<std::string_view> vms;
    for (const auto& vm : input.reach.vms) {
        vms.insert(vm.vmi);
    }
    for (const auto& warning : input.drain.warnings) {
        const auto problem = drain_risk(warning, input);
        if (warning.subjects.empty()) {
            out.add(problem);
        }
        for (const auto& name : warning.subjects) {
            if (problem.code == Code::drain_deletes_pod || !vms.contains(name)) {
                out.add(problem, "pod", name);
            } else if (!is_known_to_stay(out, name) && !out.has(Code::migration_may_fail, name)) {
                out.add_vm(problem, name);
            }
        }
    }
}

void find_lost_failover(const Input& input, Findings& out) {
    for (const auto& blocker : input.failover.blockers) {
        if (!out.has(Code::drain_blocked, blocker.vmi) &&
            !out.has(Code::vm_cannot_migrate, blocker.vmi)) {
            out.add_vm({.code = Code::no_failover,
                        .text = "If its node failed, the VM could not restart on another node.",
                        .fix = fmt::format("{}; for details, run: {}", blocker.fix,
                                           input.commands.query("drain-plan --fail any"))},
                       blocker.vmi);
        }
    }
}

/// How many of each VM's latest migrations failed. Cancelled ones do not count.
std::map<std::string, std::size_t> recent_failures(const cluster::Dump& dump) {
    std::multimap<WallTime, const kube::Migration*> by_age;
    for (const auto& each : dump.objects.migrations) {
        const auto created = each.creation.value_or(dump.moment);
        const bool cancelled = each.deletion || (each.state && each.state->abort_requested);
        if (created + failure_window >= dump.moment &&
            (each.phase == "Succeeded" || (each.phase == "Failed" && !cancelled))) {
            by_age.emplace(created, &each);
        }
    }
    std::map<std::string, std::size_t> failures;
    for (const auto& [created, each] : by_age) {
        auto& count =
            failures[fmt::format("{}/{}", each->meta.space.view(), each->vmi_name.view())];
        count = each->phase == "Failed" ? count + 1 : 0;
    }
    return failures;
}

void find_failing_migrations(const Input& input, Findings& out) {
    const auto failures = recent_failures(input.dump);
    // The protection answer lists every running VM.
    for (const auto& vm : input.protection.vms) {
        const auto found = failures.find(vm.vmi);
        if (found != failures.end() && found->second >= repeated_failures &&
            !out.has(Code::migration_stuck, vm.vmi) && !out.has(Code::drain_blocked, vm.vmi)) {
            out.add_vm({.code = Code::migration_failing,
                        .text = fmt::format("The VM's last {} migrations failed.", found->second),
                        .command = "why"},
                       vm.vmi);
        }
    }
}

bool is_protection_off(const Input& input) {
    const auto& objects = input.dump.objects;
    const auto lacks_hook = [](const cluster::VmProtection& vm) {
        return vm.mechanism == cluster::Mechanism::none;
    };
    std::vector<std::string> errors;
    const auto rules =
        cluster::evacuation_rules(cluster::config_in_force(objects.configs),
                                  cluster::kubevirt_in_force(objects.kubevirts), errors);
    return rules.mode != cluster::EvacuationMode::act && !input.protection.vms.empty() &&
           std::ranges::all_of(input.protection.vms, lacks_hook);
}

Problem protection_problem(const cluster::VmProtection& vm) {
    const auto verdict = vm.answer.verdict;
    if (verdict == ProtectionVerdict::unknown) {
        return {.code = Code::not_checked,
                .text = fmt::format("The VM's protection is unknown: {}.", vm.answer.why),
                .fix = vm.advice,
                .command = vm.advice.empty() ? "protection" : ""};
    }
    // The reason of a slow migration has the VM's own numbers, which would prevent grouping.
    return {.code = Code::vm_unprotected,
            .text = fmt::format("The VM would shut down if its node stopped its pod: {}.",
                                verdict == ProtectionVerdict::too_big
                                    ? "the migration would take too long"
                                    : vm.answer.why),
            .fix = vm.advice,
            .command = "protection"};
}

void find_unprotected_vms(const Input& input, Findings& out) {
    if (is_protection_off(input)) {
        out.add({.code = Code::protection_off,
                 .text = "VM protection is off or not installed, so a VM shuts down when its node "
                         "stops its pod.",
                 .fix = "install virt-scout and set evacuation.mode to act",
                 .command = "doctor"});
        return;
    }
    for (const auto& vm : input.protection.vms) {
        const auto verdict = vm.answer.verdict;
        const bool same_cause = verdict == ProtectionVerdict::not_migratable ||
                                verdict == ProtectionVerdict::strategy ||
                                verdict == ProtectionVerdict::no_target;
        if (verdict != ProtectionVerdict::guarded &&
            !(same_cause && is_known_to_stay(out, vm.vmi))) {
            out.add_vm(protection_problem(vm), vm.vmi);
        }
    }
}

}  // namespace

void find_vm_problems(const Input& input, Findings& out) {
    find_stuck_vms(input, out);
    find_drain_blockers(input, out);
    find_limited_reach(input, out);
    find_drain_risks(input, out);
    find_lost_failover(input, out);
    find_failing_migrations(input, out);
    find_unprotected_vms(input, out);
}

}  // namespace scout::check
