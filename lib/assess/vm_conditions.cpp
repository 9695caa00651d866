// SPDX-License-Identifier: Apache-2.0
// The conditions of a running VM and of its VMI.
#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "cluster/advice/remedies.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

enum class Good : std::uint8_t { when_true, when_false, always };

struct KnownCondition {
    std::string_view type;
    Good good = Good::always;
};

/// `always`: the condition describes the VM, or another part of the assessment reads it.
constexpr auto known_conditions = std::to_array<KnownCondition>({
    {.type = "Ready", .good = Good::when_true},
    {.type = "Synchronized", .good = Good::when_true},
    {.type = "DataVolumesReady", .good = Good::when_true},
    {.type = "AccessCredentialsSynchronized", .good = Good::when_true},
    {.type = "PodScheduled", .good = Good::when_true},
    {.type = "Failure", .good = Good::when_false},
    {.type = "ManualRecoveryRequired", .good = Good::when_false},
    {.type = "Provisioning", .good = Good::when_false},
    {.type = "RestartRequired", .good = Good::when_false},
    {.type = "HotVCPUChange", .good = Good::when_false},
    {.type = "HotMemoryChange", .good = Good::when_false},
    {.type = "VolumesChange", .good = Good::when_false},
    {.type = "MigrationRequired", .good = Good::when_false},
    {.type = "Paused"},
    {.type = "AgentConnected"},
    {.type = "AgentVersionNotSupported"},
    {.type = "LiveMigratable"},
    {.type = "StorageLiveMigratable"},
    {.type = "EvictionRequested"},
    {.type = "SoftwareEmulation"},
});

bool names_an_error(std::string_view text) {
    return mentions(text, "Fail") || mentions(text, "Error") || mentions(text, "Degraded");
}

bool is_good(const kube::Condition& condition) {
    const bool is_true = condition.status == "True";
    if (!is_true && condition.status != "False") {
        return false;
    }
    const auto type = condition.type.view();
    const auto* known = std::ranges::find(known_conditions, type, &KnownCondition::type);
    if (known == known_conditions.end()) {
        return names_an_error(type) ? !is_true
                                    : is_true && !names_an_error(condition.reason.view());
    }
    if (known->good == Good::when_false) {
        return !is_true && !names_an_error(condition.reason.view());
    }
    return is_true || known->good == Good::always;
}

bool asks_for_migration(const kube::Condition& condition) {
    constexpr std::array<std::string_view, 4> types{"HotVCPUChange", "HotMemoryChange",
                                                    "VolumesChange", "MigrationRequired"};
    return kube::is_true(&condition) && std::ranges::count(types, condition.type.view()) > 0;
}

bool updates_by(const VmFacts& vm, std::string_view method) {
    const auto* kubevirt = vm.index->kubevirt();
    return kubevirt != nullptr &&
           std::ranges::count(kubevirt->update_methods, method, &kube::SharedText::view) > 0;
}

/// Names the setting without which KubeVirt migrates no VM for an update, if it is absent.
bool blame_update_methods(const VmFacts& vm, Problem& problem) {
    const auto* kubevirt = vm.index->kubevirt();
    if (kubevirt == nullptr || updates_by(vm, "LiveMigrate")) {
        return false;
    }
    problem.cause = "no-update-method";
    problem.summary = "a KubeVirt that is not allowed to migrate VMs for updates";
    problem.remedy.text =
        "add LiveMigrate to spec.workloadUpdateStrategy.workloadUpdateMethods of the KubeVirt "
        "object, or of the object that manages it";
    problem.remedy.alternatives.clear();
    problem.remedy.actions = {remedy::Patch{
        .object = cluster::object_ref("KubeVirt", kubevirt->meta),
        .body = fmt::format(
            R"({{"spec":{{"workloadUpdateStrategy":{{"workloadUpdateMethods":["LiveMigrate"{}]}}}}}})",
            updates_by(vm, "Evict") ? R"(,"Evict")" : "")}};
    return true;
}

Problem awaited_migration(const VmFacts& vm, const kube::Condition& condition) {
    Problem problem{
        .code = Code::vm_stuck,
        .cause = "change-not-applied",
        .summary = "a live change whose migration does not come",
        .text = fmt::format("A change of the VM has waited for a migration{}, and none is running.",
                            vm.all->duration_since(time_of(condition))),
        .remedy = {.text = "remove what keeps the VM from migrating",
                   .actions = {vm.query("where")},
                   .alternatives = {remedy::or_restart(vm.name())}},
        .since = time_of(condition),
        .evidence = {quote("the VMI", condition)}};
    if (!blame_update_methods(vm, problem)) {
        problem.root = vm.roots->controller;
    } else if (condition.type == "VolumesChange") {
        // The refusal of a restart names the claims.
        problem.remedy.alternatives = {{.text = {}, .actions = {remedy::Restart{.vm = vm.name()}}}};
    }
    return problem;
}

Problem problem_of_condition(const VmFacts& vm, const kube::Condition& condition) {
    Problem problem{
        .code = Code::vm_unhealthy,
        .cause = "condition",
        .summary = "a condition that reports an error",
        .text =
            fmt::format("The VM runs, but has had the condition {}={}{}.", condition.type.view(),
                        condition.status.view(), vm.all->duration_since(time_of(condition))),
        .remedy = {.text = "repair what the condition's message names",
                   .actions = {remedy::kubectl("describe vmi " + kubectl_name(vm.meta()))}},
        .since = time_of(condition),
        .evidence = {quote("the VM", condition)}};
    if (condition.type == "RestartRequired" && kube::is_true(&condition)) {
        problem.code = Code::vm_needs_restart;
        problem.cause = "restart-required";
        problem.summary = "a change that needs a restart";
        problem.text = fmt::format(
            "A change of the VM has waited for a restart{}. KubeVirt applies no further live "
            "changes until then.",
            vm.all->duration_since(time_of(condition)));
        problem.remedy = {.text = "restart the VM when its owner agrees, or undo the change",
                          .actions = {remedy::Restart{.vm = vm.name()}},
                          .named_risk = "staged-change"};
    } else if (condition.type == "Ready") {
        problem.cause = "not-ready";
        problem.summary = "a guest that is not ready";
        problem.text =
            fmt::format("The VM runs, but has not been ready{}. Services send it no traffic.",
                        vm.all->duration_since(time_of(condition)));
        problem.remedy.text = "check the guest and its readiness probe";
        std::ranges::move(vm.evidence(time_of(condition)), std::back_inserter(problem.evidence));
    } else {
        apply_signature(problem);
    }
    return problem;
}

void assess_condition(const VmFacts& vm, const kube::Condition& condition, Subject& out) {
    // A paused or stopping VM is not ready, and the assessment has already said why.
    if (is_good(condition) ||
        (condition.type == "Ready" && out.status != "running" && out.status != "migrating")) {
        return;
    }
    const bool migrates = asks_for_migration(condition);
    auto limit = condition.type == "Ready" ? usual::readiness : usual::reaction;
    limit = migrates ? usual::migration_request : limit;
    if ((migrates && vm.is_migrating()) || !vm.all->is_overdue(time_of(condition), limit)) {
        set_state(out, State::changing, out.status);
    } else {
        out.add(migrates ? awaited_migration(vm, condition) : problem_of_condition(vm, condition));
    }
}

void assess_outdated_launcher(const VmFacts& vm, Subject& out) {
    const auto* migratable = vm.condition("LiveMigratable");
    const bool stays = migratable != nullptr && !kube::is_true(migratable);
    const bool is_updated = (updates_by(vm, "LiveMigrate") && !stays) || updates_by(vm, "Evict");
    const auto since = vm.index->last_update_step();
    const auto* conflict = stays ? nullptr : vm.index->launcher_conflict(vm);
    if (conflict == nullptr &&
        (vm.is_migrating() ||
         (is_updated && !vm.all->is_overdue(since, usual::migration_request)))) {
        set_state(out, State::changing, out.status);
        return;
    }
    Problem problem{.code = Code::vm_outdated,
                    .cause = "update-stalled",
                    .summary = "an update of the launcher that does not finish",
                    .text = "The VM runs on the launcher of an earlier KubeVirt version.",
                    .remedy = {.text = "remove what keeps the VM from migrating",
                               .actions = {vm.query("where")},
                               .alternatives = {remedy::or_restart(vm.name())}}};
    if (stays) {
        problem.cause = "not-migratable";
        problem.summary = "an outdated launcher that only a restart replaces";
        problem.remedy = {.text = "restart the VM when its owner agrees, because it cannot migrate",
                          .actions = {remedy::Restart{.vm = vm.name()}}};
        problem.evidence = {quote("the VMI", *migratable)};
    } else if (conflict != nullptr) {
        problem.cause = "launcher-upgrade";
        problem.summary = "an outdated launcher that it cannot migrate from";
        problem.remedy = {
            .text = "restart the VM when its owner agrees, because its migration would fail",
            .actions = {remedy::Restart{.vm = vm.name()}}};
        problem.evidence = {*conflict};
    } else {
        blame_update_methods(vm, problem);
    }
    out.add(std::move(problem));
}

}  // namespace

void assess_conditions(const VmFacts& vm, Subject& out) {
    for (const auto& condition : vm.vmi->conditions) {
        assess_condition(vm, condition, out);
    }
    if (vm.vm != nullptr) {
        // KubeVirt copies the VMI's conditions to the VM.
        for (const auto& condition : vm.vm->conditions) {
            if (kube::find_condition(vm.vmi->conditions, condition.type.view()) == nullptr) {
                assess_condition(vm, condition, out);
            }
        }
    }
    if (vm.vmi->outdated_launcher) {
        assess_outdated_launcher(vm, out);
    }
}

}  // namespace scout::assess
