// SPDX-License-Identifier: Apache-2.0
#include "check/kubevirt_upgrade/upgrade_findings.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/codes.h"
#include "base/text/shell_word.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/findings.h"
#include "check/kubevirt_upgrade/versions.h"
#include "check/kubevirt_upgrade/workload_update.h"
#include "check/report.h"
#include "cluster/model/objects.h"
#include "cluster/placement/launcher_upgrade.h"
#include "migration/remedy/remedy.h"
#include "rehearsal/causes.h"

namespace scout::check {
namespace {

/// The words for an outcome whose cause is not one of a drain's.
struct UpdateCause {
    UpdateOutcome outcome = UpdateOutcome::unknown;
    std::string_view key;
    std::string_view summary;
    std::string_view text;
    std::string_view fix;
    bool restarts = false;                  ///< `fix` includes a restart
    std::string_view without_restart = {};  ///< what is left of `fix` then
};

constexpr auto update_causes = std::to_array<UpdateCause>({
    {.outcome = UpdateOutcome::needs_restart,
     .key = cluster::launcher_upgrade,
     .summary = "a guest that the new launcher refuses",
     .text = "The new launcher refuses the running guest, so no update or drain could migrate it.",
     .fix = "restart the VM after the upgrade, and before the next drain"},
    {.outcome = UpdateOutcome::restarts,
     .key = "evicted",
     .summary = "an eviction that restarts the guest",
     .text = "KubeVirt would evict the VM. It would shut down and start again.",
     .fix = "to choose the time yourself, remove Evict from workloadUpdateMethods before the "
            "upgrade, and restart the VM later",
     .restarts = true,
     .without_restart = "remove Evict from workloadUpdateMethods before the upgrade"},
    {.outcome = UpdateOutcome::stops,
     .key = "run-strategy",
     .summary = "an eviction, and a run strategy other than Always",
     .text = "KubeVirt would evict the VM, and its run strategy does not start it again after a "
             "clean shutdown.",
     .fix = "set its runStrategy to Always, or remove Evict from workloadUpdateMethods"},
    {.outcome = UpdateOutcome::stops,
     .key = "no-controller",
     .summary = "an eviction of a VMI without a VM",
     .text = "KubeVirt would evict the VMI, and no controller creates it again.",
     .fix = "run it under a VirtualMachine, or remove Evict from workloadUpdateMethods"},
    {.outcome = UpdateOutcome::stops,
     .key = "no-node",
     .summary = "an eviction, and no node for a new start",
     .text = "KubeVirt would evict the VM, and no node would accept its new launcher pod.",
     .fix = "make a node accept the VM, or remove Evict from workloadUpdateMethods"},
    {.outcome = UpdateOutcome::stays_outdated,
     .key = "no-update-method",
     .summary = "a KubeVirt that is not allowed to update VMs",
     .text = "The VM would keep its old launcher, because workloadUpdateMethods names no method.",
     .fix = "add LiveMigrate to spec.workloadUpdateStrategy.workloadUpdateMethods of the KubeVirt "
            "object, or migrate the VM after the upgrade"},
    {.outcome = UpdateOutcome::stays_outdated,
     .key = "batch-size",
     .summary = "a batchEvictionSize that allows no eviction",
     .text = "The VM would keep its old launcher, because batchEvictionSize allows no eviction.",
     .fix = "raise spec.workloadUpdateStrategy.batchEvictionSize of the KubeVirt object"},
    {.outcome = UpdateOutcome::stays_outdated,
     .key = "budget",
     .summary = "a PodDisruptionBudget that allows no eviction",
     .text = "The VM would keep its old launcher, because a budget refuses its eviction.",
     .fix = "restart the VM after the upgrade, when its owner agrees",
     .restarts = true},
    {.outcome = UpdateOutcome::stays_outdated,
     .key = "not-converging",
     .summary = "a migration that would time out",
     .text = "The VM would keep its old launcher, because its migration would time out.",
     .fix = "tune the VM's migration policy"},
    {.outcome = UpdateOutcome::unknown,
     .key = "not-converging",
     .summary = "a migration that may time out",
     .text = "The VM's migration may time out under its policy.",
     .fix = "tune the VM's migration policy"},
    {.outcome = UpdateOutcome::unknown,
     .key = cluster::launcher_upgrade,
     .summary = "a guest that the new launcher may refuse",
     .text = "The new launcher may refuse the running guest.",
     .fix = "plan a restart of the VM in case its migration fails",
     .restarts = true},
    {.outcome = UpdateOutcome::unknown,
     .key = "machine-type",
     .summary = "a machine type that the new launcher may lack",
     .text = "The new launcher may lack the VM's machine type. The VM could then neither migrate "
             "nor start with that type.",
     .fix = "before the upgrade, remove the machine type from the VM's template or set a current "
            "one, and restart the VM",
     .restarts = true},
    {.outcome = UpdateOutcome::unknown,
     .key = "eviction",
     .summary = "an eviction that could not be checked",
     .text = "KubeVirt would try to evict the VM. It is unknown whether it would run afterwards.",
     .fix = "supply or resolve what the evidence names"},
    {.outcome = UpdateOutcome::unknown,
     .key = "targets",
     .summary = "a migration that could not be checked",
     .text = "It is unknown whether the VM can migrate.",
     .fix = "supply or resolve what the evidence names"},
});

Code update_code(const VmUpdate& vm) {
    switch (vm.outcome) {
        case UpdateOutcome::restarts:
            return Code::upgrade_restarts_vm;
        case UpdateOutcome::stops:
            return Code::upgrade_stops_vm;
        case UpdateOutcome::unknown:
            return Code::not_checked;
        default:
            return vm.is_attempted || vm.cause == cluster::launcher_upgrade
                       ? Code::upgrade_strands_vm
                       : Code::upgrade_skips_vm;
    }
}

remedy::Remedy update_remedy(const UpdateCause& cause, const std::string& vm) {
    return {
        .text = std::string{cause.fix},
        .actions = cause.restarts ? remedy::change_and_restart(vm) : std::vector<remedy::Action>{},
        .if_refused = std::string{cause.without_restart}};
}

Problem described_update(const VmUpdate& vm) {
    const auto* own = std::ranges::find_if(update_causes, [&vm](const UpdateCause& each) {
        return each.outcome == vm.outcome && each.key == vm.cause;
    });
    if (own != update_causes.end()) {
        return {.code = update_code(vm),
                .cause = vm.cause,
                .summary = std::string{own->summary},
                .text = std::string{own->text},
                .remedy = vm.remedy.text.empty() ? update_remedy(*own, vm.vmi) : vm.remedy};
    }
    const auto cause = rehearsal::cause_of(vm.cause);
    Problem problem{
        .code = update_code(vm),
        .cause = vm.cause,
        .summary = std::string{cause.summary},
        .text = fmt::format("The VM {}, so it would keep its old launcher.",
                            rehearsal::predicate(vm.cause, 1)),
        .remedy = vm.remedy.text.empty() ? rehearsal::general_remedy(vm.cause, vm.vmi) : vm.remedy};
    if (vm.outcome == UpdateOutcome::needs_restart || problem.remedy.text.empty()) {
        problem.remedy = {.text = "restart the VM after the upgrade, when its owner agrees",
                          .actions = remedy::change_and_restart(vm.vmi)};
    }
    if (vm.outcome == UpdateOutcome::needs_restart && vm.is_attempted) {
        problem.text += " Its eviction strategy LiveMigrate refuses each eviction.";
    }
    return problem;
}

Problem image_volume_problem(const VmUpdate& vm) {
    return {.code = Code::not_checked,
            .cause = "image-volume",
            .summary = "a disk or kernel image that the new launcher may fail to mount",
            .text =
                "The upgrade turns the feature gate ImageVolume on. Without Kubernetes' image "
                "volumes, the VM could then neither migrate nor start.",
            .remedy = {.text = "before the upgrade, add ImageVolume to "
                               "spec.configuration.developerConfiguration.disabledFeatureGates of "
                               "the KubeVirt object, or upgrade Kubernetes to 1.35"},
            .evidence = {vm.image_doubt}};
}

void find_vm_updates(const KubeVirtUpgrade& upgrade, Findings& out) {
    for (const auto& vm : upgrade.vms) {
        if (!vm.image_doubt.empty()) {
            out.add_vm(image_volume_problem(vm), vm.vmi);
        }
        if (vm.cause.empty() || vm.cause == "image-volume") {
            continue;
        }
        auto problem = described_update(vm);
        problem.evidence = vm.reasons;
        if (vm.outcome == UpdateOutcome::needs_restart && !vm.image_doubt.empty()) {
            problem.remedy.text = "disable ImageVolume first; then " + problem.remedy.text;
            problem.remedy.actions = {remedy::Manual{}, remedy::Restart{.vm = vm.vmi}};
        } else if (vm.outcome == UpdateOutcome::needs_restart) {
            problem.remedy.actions = {remedy::Restart{.vm = vm.vmi}};
        } else if (vm.cause == "targets") {
            problem.remedy.actions = {remedy::scoutctl("where " + shell_word(vm.vmi))};
        }
        out.add_vm(std::move(problem), vm.vmi);
    }
}

void find_unsupported_path(const KubeVirtUpgrade& upgrade, Findings& out) {
    const auto from = upgrade.from.value_or("");
    if (upgrade.path == UpgradePath::downgrade) {
        out.add(
            {.code = Code::upgrade_unsupported,
             .cause = std::string{to_string(upgrade.path)},
             .summary = "a downgrade",
             .text = fmt::format("KubeVirt does not support a downgrade from {} to {}. An older "
                                 "launcher may refuse any running guest.",
                                 from, upgrade.to),
             .remedy = {.text = "name a later version"}});
    } else if (const auto& now = upgrade.change.from;
               now && upgrade.path == UpgradePath::skips_minor) {
        out.add({.code = Code::upgrade_unsupported,
                 .cause = std::string{to_string(upgrade.path)},
                 .summary = "an upgrade that skips a minor version",
                 .text = fmt::format("KubeVirt supports upgrades only to the next minor version, "
                                     "and not from {} to {}.",
                                     from, upgrade.to),
                 .remedy = {
                     .text = fmt::format("upgrade to {}.{} first", now->major, now->minor + 1)}});
    }
}

/// Empty if the table covers all launchers that the upgrade involves.
std::string unknown_version_text(const KubeVirtUpgrade& upgrade) {
    const auto& [from, to, path] = upgrade.change;
    const auto is_current = [](const VmUpdate& vm) { return vm.outcome == UpdateOutcome::current; };
    if (!from) {
        return "The installed KubeVirt version is not known.";
    }
    if (path == UpgradePath::same && std::ranges::all_of(upgrade.vms, is_current)) {
        return {};
    }
    for (const auto& each : {to, *from}) {
        if (!cluster::is_known_launcher(each)) {
            return fmt::format(
                "virt-scout does not know the launcher of KubeVirt {}, so any migration may fail "
                "for a reason that it cannot name.{}",
                cluster::version_text(each),
                each.major > 1 ? " If this is the version of a product, name the KubeVirt version "
                                 "that it contains."
                               : "");
        }
    }
    return {};
}

/// The workload updater waits until KubeVirt is deployed and its rollout has ended.
void find_unfinished_rollout(const Evaluation& input, Findings& out) {
    const auto* kubevirt = cluster::kubevirt_in_force(input.dump.objects.kubevirts);
    if (kubevirt == nullptr || (kubevirt->phase == "Deployed" &&
                                (kubevirt->target_version.empty() ||
                                 kubevirt->target_version == kubevirt->observed_version))) {
        return;
    }
    out.add({.code = Code::not_checked,
             .cause = "rollout",
             .summary = "a rollout of KubeVirt that has not ended",
             .text = "KubeVirt's own rollout has not ended. It updates no VM until then.",
             .remedy = {.text = "wait for the rollout, or find what holds it",
                        .actions = {remedy::scoutctl("check")}}});
}

}  // namespace

Report examine_upgrade(const Evaluation& input, const KubeVirtUpgrade& upgrade,
                       const Options& options) {
    Findings findings(input, options);
    find_missing_input(input, findings);
    for (const auto& text : upgrade.unknowns) {
        findings.add(with_complete_input(
            input, {.code = Code::not_checked,
                    .cause = "upgrade",
                    .summary = "an upgrade that is not fully checked",
                    .text = fmt::format("The upgrade is not fully checked: {}.", text)}));
    }
    if (auto text = unknown_version_text(upgrade); !text.empty()) {
        findings.add(
            {.code = Code::not_checked,
             .cause = "unknown-version",
             .summary = "a version that the table of launchers does not cover",
             .text = std::move(text),
             .remedy = {.text =
                            "read the release notes, and try the upgrade on a test cluster with "
                            "running VMs"}});
    }
    find_unsupported_path(upgrade, findings);
    find_unfinished_rollout(input, findings);
    find_vm_updates(upgrade, findings);
    return findings.take_report(Topic::kubevirt_upgrade);
}

}  // namespace scout::check
