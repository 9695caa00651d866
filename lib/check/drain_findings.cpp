// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/codes.h"
#include "base/text/shell_word.h"
#include "check/evaluation.h"
#include "check/findings.h"
#include "check/passing_blockers.h"
#include "cluster/placement/target_conditions.h"
#include "cluster/placement/vm_reach.h"
#include "migration/core/verdict.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"
#include "rehearsal/causes.h"
#include "rehearsal/plan/time_limits.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/shutdown_harm.h"

// The order of the functions matters: a VM's problem is reported under the first code that fits.
namespace scout::check {
namespace {

/// "The SUBJECT has a host device, so EFFECT."
Problem with_cause(Code code, std::string_view cause, std::string_view subject,
                   std::string_view effect) {
    const auto known = rehearsal::cause_of(cause);
    return {
        .code = code,
        .cause = std::string{cause},
        .summary = std::string{known.summary},
        .text = fmt::format("The {} {}, so {}.", subject, rehearsal::predicate(cause, 1), effect),
        .remedy = {.text = std::string{known.fix}}};
}

Problem blocker_problem(Code code, const rehearsal::Blocker& blocker, std::string_view effect,
                        const Roots& roots) {
    auto problem = with_cause(code, blocker.cause, blocker.pod ? "pod" : "VM", effect);
    problem.advice = remedy::advice_of(blocker);
    problem.evidence = blocker.reasons;
    // The VM's own specification still blocks the drain when its node is back.
    if (code != Code::drain_blocked || !rehearsal::cause_of(blocker.cause).is_own) {
        problem.root = roots.lost_node_of(blocker.pod.value_or(blocker.vmi));
    }
    if (problem.root.empty() && blocker.cause == "unavailable") {
        problem.root = roots.of_node(blocker.nearest);
    }
    return problem;
}

/// The node's own finding is the root if it says the same, or why the node is unavailable.
Problem hold_problem(const rehearsal::Blocker& blocker, const std::string& object,
                     const Roots& roots) {
    const bool is_node = object.starts_with("node/");
    const auto node = is_node ? object : "node/" + blocker.node;
    const auto* own = roots.problem_of(node);
    return {.code = Code::drain_blocked,
            .cause = blocker.cause,
            .summary = std::string{rehearsal::cause_of(blocker.cause).summary},
            .text = "It holds up the platform's upgrade.",
            .evidence = blocker.reasons,
            .root = own != nullptr && (is_node || own->cause == blocker.cause) ? node : "",
            .advice = remedy::advice_of(blocker)};
}

void find_drain_blockers(const rehearsal::Rehearsal& drain, Findings& out) {
    for (const auto& blocker : drain.blockers) {
        if (blocker.cause == rehearsal::deadline_cause) {
            continue;  // See find_overruns().
        }
        const auto subject = subject_of(blocker);
        if (blocker.object) {
            out.add(hold_problem(blocker, subject, out.roots()), subject);
            continue;
        }
        const auto effect = fmt::format("a rolling drain would hang on {} (step {} of {})",
                                        blocker.node, blocker.step + 1, drain.steps.size());
        auto problem = blocker_problem(Code::drain_blocked, blocker, effect, out.roots());
        const auto node = out.roots().of_node(blocker.node);
        if (const auto* held = out.roots().problem_of(node);
            blocker.pod && held != nullptr && held->code == Code::drain_held) {
            problem.root = node;
        }
        out.add(std::move(problem), subject);
    }
}

std::string_view shutdown_effect(const rehearsal::Shutdown& shutdown) {
    if (shutdown.planned) {
        return shutdown.reason;
    }
    if (shutdown.forced) {
        return "its migration would fail and the upgrade would stop it";
    }
    return shutdown.stays_off ? "a drain would shut it down. It stays off until you start it"
                              : "a drain would shut it down";
}

void find_drain_shutdowns(const rehearsal::Rehearsal& drain, Findings& out) {
    for (const auto& shutdown : drain.shutdowns) {
        auto problem =
            with_cause(shutdown.forced ? Code::platform_stops_vm : Code::drain_shuts_down,
                       shutdown.cause, "VM", shutdown_effect(shutdown));
        problem.code = rehearsal::harms_disk(shutdown) ? Code::platform_stops_vm : problem.code;
        problem.evidence = shutdown.evidence;
        problem.advice = remedy::advice_of(shutdown);
        problem.root = out.roots().lost_node_of(shutdown.vmi);
        out.add_vm(std::move(problem), shutdown.vmi);
    }
}

Code overrun_code(rehearsal::Overrun::Kind kind) {
    using Kind = rehearsal::Overrun::Kind;
    switch (kind) {
        case Kind::blocks:
            return Code::drain_blocked;
        case Kind::untimed:
            return Code::not_checked;
        case Kind::retried:
            return Code::drain_waits;
        case Kind::assumed:
        case Kind::possible:
        case Kind::window:
            break;
    }
    return Code::drain_may_block;
}

void find_overruns(const rehearsal::Rehearsal& drain, Findings& out) {
    using Kind = rehearsal::Overrun::Kind;
    for (const auto& overrun : drain.overruns) {
        const bool is_window = overrun.kind == Kind::window;
        const bool is_expected = overrun.kind == Kind::blocks || overrun.kind == Kind::retried;
        const auto* summary = is_expected ? "a drain that exceeds the deadline"
                                          : "a drain that may exceed the deadline";
        for (const auto& [node, time] : overrun.nodes) {
            out.add({.code = overrun_code(overrun.kind),
                     .cause = std::string{is_window ? rehearsal::window_cause
                                                    : rehearsal::deadline_cause},
                     .summary = is_window ? "a step that fits no window" : summary,
                     .text = overrun.text,
                     .remedy = {.text = overrun.fix},
                     .evidence = {time}},
                    "node/" + node);
        }
    }
}

Problem may_fail_problem() {
    const auto cause = rehearsal::cause_of("failing-target");
    return {.code = Code::migration_may_fail,
            .cause = std::string{cause.key},
            .summary = "a target where the migration fails",
            .text = "KubeVirt may send the VM to a node where the migration fails.",
            .remedy = {.text = std::string{cause.fix}}};
}

Problem no_target_problem(const cluster::VmReach& vm) {
    const auto most = vm.main_refusal();
    const auto cause = most ? rehearsal::cause_of_refusal(*most) : "no-other-node";
    auto problem = with_cause(Code::vm_cannot_migrate, cause, "VM", "it cannot migrate now");
    problem.remedy = rehearsal::general_remedy(cause, vm.vmi);
    return problem;
}

void find_limited_reach(const Evaluation& input, const PassingBlockers& passing, Findings& out) {
    for (const auto& vm : input.reach().vms) {
        if (is_known_to_stay(out, vm.vmi) || passing.contains("vmi/" + vm.vmi)) {
            continue;
        }
        Problem problem;
        if (vm.gaps > 0) {
            problem = may_fail_problem();
        } else if (vm.verdict() == migration::Verdict::cannot &&
                   !out.has(Code::migration_stuck, vm.vmi)) {
            problem = no_target_problem(vm);
        } else if (vm.verdict() == migration::Verdict::unknown && input.missing.empty() &&
                   input.drain().unknowns.empty()) {
            problem = {.code = Code::not_checked,
                       .cause = "targets",
                       .summary = "targets that could not be checked",
                       .text = "It is unknown whether the VM can migrate.",
                       .remedy = {.text = "see what is unknown about each node"}};
        } else {
            continue;
        }
        problem.remedy.actions.emplace_back(remedy::scoutctl("where " + shell_word(vm.vmi)));
        problem.root = problem.code == Code::not_checked ? out.roots().of_workload(vm.vmi)
                                                         : out.roots().lost_node_of(vm.vmi);
        out.add_vm(std::move(problem), vm.vmi);
    }
}

Problem hang_risk(const rehearsal::Warning& warning) {
    if (warning.cause == "terminating") {
        return {
            .code = Code::drain_may_block,
            .cause = warning.cause,
            .summary = "a pod that is already terminating",
            .text = "A drain waits for the pod, which is already terminating.",
            .remedy = {
                .text = "if the pod does not disappear, look at its finalizers and its kubelet"}};
    }
    return {.code = Code::drain_may_block,
            .cause = warning.cause,
            .summary = "a target that is cordoned now",
            .text = "A rolling drain would migrate the VM to a node that is cordoned now.",
            .remedy = {.text = "make sure that the upgrade uncordons each node after its drain"}};
}

Problem limit_problem(const rehearsal::Warning& warning) {
    auto text = warning.text + ".";
    if (text.starts_with("the ")) {
        text.front() = 'T';
    }
    return {.code = warning.is_note() ? Code::drain_waits : Code::drain_may_block,
            .cause = warning.cause,
            .summary = warning.summary,
            .text = std::move(text),
            .remedy = {.text = warning.fix}};
}

Problem lost_pod_problem() {
    return {.code = Code::drain_deletes_pod,
            .cause = "no-controller",
            .summary = "a pod without a controller",
            .text = "A drain would delete the pod, and no controller recreates it.",
            .remedy = {.text = "run it under a controller, or delete it before the drain"}};
}

Problem other_choice_problem(const rehearsal::Warning& warning) {
    return {.code = Code::drain_may_block,
            .cause = warning.code,
            .summary = "targets that other VMs may fill first",
            .text =
                "The VMs fit, but a rolling drain may hang if the scheduler gives scarce nodes to "
                "VMs that could run elsewhere.",
            .remedy = {.text = "empty the nodes with 'scoutctl drain', which chooses the targets",
                       .actions = {remedy::scoutctl("drain --all --dry-run")}},
            .evidence = {warning.text}};
}

bool all_in_other_namespaces(const std::vector<std::string>& names, const Findings& findings) {
    return !names.empty() && std::ranges::none_of(names, [&findings](const std::string& name) {
        return findings.is_in_namespace("vmi/" + name);
    });
}

Problem drain_risk(const rehearsal::Warning& warning) {
    if (warning.code == "pod-lost") {
        return lost_pod_problem();
    }
    if (warning.code == "maintenance-label") {
        return with_cause(Code::drain_shuts_down, warning.code, "VM",
                          "the maintenance mode would shut it down");
    }
    if (warning.code == "paused-pool") {
        return {.code = Code::drain_may_block,
                .cause = warning.code,
                .summary = "a paused MachineConfigPool",
                .text = "The upgrade waits for a paused MachineConfigPool.",
                .remedy = {.text = "unpause the pool when its nodes are due"},
                .evidence = {warning.text}};
    }
    if (!warning.summary.empty()) {
        return limit_problem(warning);
    }
    if (warning.code == "may-hang") {
        return hang_risk(warning);
    }
    if (warning.code == "other-choice") {
        return other_choice_problem(warning);
    }
    auto problem = may_fail_problem();
    problem.evidence = {warning.text};
    problem.remedy.actions = {remedy::scoutctl("where --all")};
    return problem;
}

void find_drain_risks(const Evaluation& input, const PassingBlockers& passing, Findings& out) {
    std::set<std::string_view> vms;
    for (const auto& vm : input.reach().vms) {
        vms.insert(vm.vmi);
    }
    for (const auto& warning : input.lasting_drain().warnings) {
        if (warning.code == cluster::node_condition_code || rehearsal::is_overrun(warning)) {
            continue;  // The node has a finding of its own.
        }
        auto problem = drain_risk(warning);
        // The text names the budgets. A risk to more VMs than it names is one of the cluster.
        const bool is_general = warning.code == "other-choice" && warning.subjects.size() > 3;
        if (is_general && all_in_other_namespaces(warning.subjects, out)) {
            continue;
        }
        if (is_general || warning.subjects.empty() || warning.code == "budget-ignored") {
            out.add(problem);
            continue;
        }
        for (const auto& name : warning.subjects) {
            problem.root = out.roots().lost_node_of(name);
            if (problem.code == Code::drain_deletes_pod || !vms.contains(name)) {
                out.add(problem, "pod/" + name);
            } else if (!is_known_to_stay(out, name) && !passing.contains("vmi/" + name) &&
                       !out.has(Code::migration_may_fail, name)) {
                out.add_vm(problem, name);
            }
        }
    }
}

void find_lost_failover(const Evaluation& input, const PassingBlockers& passing, Findings& out) {
    for (const auto& blocker : input.failover().blockers) {
        if (blocker.cause == "wrong-claim") {
            continue;  // A healthy copy is no finding, and other states have their own.
        }
        if (!passing.contains(subject_of(blocker)) && !out.has(Code::drain_blocked, blocker.vmi) &&
            !out.has(Code::platform_stops_vm, blocker.vmi) &&
            !out.has(Code::vm_cannot_migrate, blocker.vmi)) {
            const auto effect = fmt::format("it could not restart if {} failed", blocker.node);
            out.add_vm(blocker_problem(Code::no_failover, blocker, effect, out.roots()),
                       blocker.vmi);
        }
    }
}

/// The root of the first subject, if each has one.
std::string common_root(const std::vector<std::string>& names, const Roots& roots) {
    const auto has_root = [&roots](const std::string& name) {
        return !roots.of_workload(name).empty();
    };
    return !names.empty() && std::ranges::all_of(names, has_root) ? roots.of_workload(names.front())
                                                                  : std::string{};
}

bool all_keep_failing(const std::vector<std::string>& names, const Findings& findings) {
    return !names.empty() && std::ranges::all_of(names, [&findings](const std::string& name) {
        return findings.has(Code::migration_failing, name) ||
               findings.has(Code::will_not_converge, name) ||
               findings.has(Code::migration_stuck, name);
    });
}

}  // namespace

void find_drain_unknowns(const Evaluation& input, Findings& out) {
    // The rehearsals return the items of input.missing unchanged.
    std::set<std::string_view> seen(input.missing.begin(), input.missing.end());
    const auto add = [&out, &seen](const auto& answer) {
        for (const auto& text : answer.unknowns) {
            if (!seen.insert(text).second) {
                continue;
            }
            const auto names = answer.unknown_subjects.find(text);
            if (names != answer.unknown_subjects.end() &&
                (all_keep_failing(names->second, out) ||
                 all_in_other_namespaces(names->second, out))) {
                continue;
            }
            out.add(
                {.code = Code::not_checked,
                 .cause = "drain",
                 .summary = "drains and failover that are not fully checked",
                 .text = "Drains and failover are not fully checked.",
                 .remedy =
                     {.text = "supply what the evidence names, or check again when it has passed"},
                 .evidence = {text},
                 .root = names == answer.unknown_subjects.end()
                             ? std::string{}
                             : common_root(names->second, out.roots())});
        }
    };
    add(input.drain());
    add(input.lasting_drain());
    add(input.failover());
}

void find_drain_problems(const Evaluation& input, Findings& out) {
    const PassingBlockers passing(input);
    passing.report(out);
    find_drain_blockers(input.lasting_drain(), out);
    find_drain_shutdowns(input.lasting_drain(), out);
    find_overruns(input.lasting_drain(), out);
    find_limited_reach(input, passing, out);
    find_drain_risks(input, passing, out);
    find_lost_failover(input, passing, out);
}

}  // namespace scout::check
