// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/advice/remedies.h"
#include "cluster/evacuation/dump_protection.h"
#include "cluster/evacuation/protection_advice.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/helm_release.h"
#include "fleet/collected_kubelets.h"
#include "migration/evacuation/eviction.h"

namespace scout::doctor {
namespace {

/// Whether the ScoutConfig and the KubeVirt object, as far as they decide the mode, were read.
bool knows_mode(const Installation& installation, Check& check) {
    if (installation.config == nullptr && !check.has_read("ScoutConfig")) {
        return false;
    }
    return installation.settings.evacuation.mode_by == cluster::ModeSource::scout_config ||
           installation.kubevirt != nullptr || check.has_read("KubeVirt");
}

Fix turn_evacuation_on(const Installation& installation) {
    Fix fix{.text = "To protect VMs, set the mode to act. Fix the kubelets' findings first."};
    const auto release = helm_release(installation);
    if (release && installation.config == nullptr) {
        return release->upgrade(fix.text, "scoutConfig.create=true,evacuation.mode=act");
    }
    if (release && is_managed_by_helm(installation.input.find("ScoutConfig", "default"))) {
        return release->upgrade(fix.text, "evacuation.mode=act");
    }
    if (installation.config == nullptr) {
        fix.commands.push_back(
            R"(echo '{"apiVersion":"virt-scout.io/v1alpha1","kind":"ScoutConfig","metadata":{"name":"default"},"spec":{}}' | )" +
            installation.commands.kubectl("create -f -"));
    }
    fix.commands.push_back(installation.commands.kubectl(
        R"(patch scoutconfig default --type merge -p '{"spec":{"evacuation":{"mode":"act"}}}')"));
    return fix;
}

Finding evacuation_off(const Installation& installation) {
    return {.code = "evacuation-off",
            .status = Severity::warning,
            .message = fmt::format("VMs are not protected, because evacuation.mode is {}.",
                                   cluster::to_string(installation.settings.evacuation.mode)),
            .fix = turn_evacuation_on(installation)};
}

/// Checks the leader's own report, in the condition Protecting.
void check_protecting(const Installation& installation, Check& check) {
    const auto& config = *installation.config;
    const auto* protecting = kube::find_condition(config.conditions, "Protecting");
    if (protecting == nullptr || config.observed_generation < config.generation) {
        check.unknown("the leader has not reported on the current ScoutConfig",
                      read_aggregator_log(installation, "it has not, if this lasts"));
    } else if (protecting->status == "False") {
        check.add({.code = "not-protecting",
                   .message = "Evacuation is on, but the leader reports that it does not protect "
                              "VMs.",
                   .details = {protecting->reason.str() + ": " + protecting->message.str()},
                   .fix = read_aggregator_log(installation, "it does not")});
    } else if (!kube::is_true(protecting)) {
        check.unknown("the leader is starting: " + protecting->message.str(),
                      Fix{.text = "Run the check again in a minute."});
    }
}

void check_kubevirt_version(const kube::KubeVirt& kubevirt, Check& check) {
    const auto table = cluster::kubevirt_rule_table();
    const auto* rules = &cluster::kubevirt_rules(&kubevirt);
    const auto note = cluster::kubevirt_version_note(&kubevirt);
    const auto& oldest = table.front().since;
    const auto minimum = fmt::format("KubeVirt {}.{} or later", oldest.major, oldest.minor);
    if (std::ranges::none_of(table, [rules](const auto& row) { return &row == rules; })) {
        check.unknown("the KubeVirt object reports no release version",
                      Fix{.text = fmt::format("Make sure that this is {}.", minimum)});
    } else if (!note.empty() && rules == &table.front()) {
        check.add({.code = "kubevirt-too-old",
                   .message = note + ".",
                   .fix = Fix{.text = fmt::format("Upgrade to {}.", minimum)}});
    } else if (!note.empty()) {
        check.add({.code = "kubevirt-too-new",
                   .status = Severity::warning,
                   .message = note + ".",
                   .fix = Fix{.text = "Upgrade virt-scout when a release supports this version."}});
    }
}

Finding needs_hook(const Installation& installation, std::vector<std::string> vms) {
    auto finding = with_vm_fix(
        installation,
        {.code = "vm-needs-hook",
         .status = Severity::warning,
         .message = "A VM is not protected, because its launcher pod has no preStop hook.",
         .objects = std::move(vms)},
        cluster::hook_remedy);
    const auto* kubevirt = installation.kubevirt;
    const auto& rules = installation.settings.evacuation;
    if (finding.fix && kubevirt != nullptr && rules.wants_plugin() && !rules.hooks &&
        cluster::kubevirt_rules(kubevirt).plugins != cluster::GateDefault::absent &&
        std::ranges::none_of(kubevirt->disabled_feature_gates,
                             [](const auto& gate) { return gate == cluster::hooks_gate; })) {
        auto gate = enable_gate(installation, cluster::hooks_gate);
        auto& fix = *finding.fix;
        fix.text += " A feature gate protects them without a migration instead. " + gate.text;
        fix.commands.insert(fix.commands.end(), gate.commands.begin(), gate.commands.end());
    }
    return finding;
}

void check_plugin(const Installation& installation, Check& check) {
    if (installation.settings.evacuation.uses_plugin() && !installation.plugin_works()) {
        check.missing(
            "Plugin", cluster::hook_plugin_name,
            {.code = "plugin-missing",
             .status = Severity::warning,
             .message = "KubeVirt's gate Plugins is on but virt-scout's Plugin is missing, so only "
                        "the preStop hook protects VMs.",
             .fix = read_aggregator_log(installation, "the leader has not created it")});
    }
}

void check_launcher(const Installation& installation, const cluster::VmProtection& vm,
                    std::vector<std::string>& without_hook, Check& check) {
    if (vm.mechanism == cluster::Mechanism::none && vm.needs_hook) {
        without_hook.push_back(vm.vmi);
    } else if (vm.mechanism == cluster::Mechanism::none ||
               vm.mechanism == cluster::Mechanism::unknown) {
        const bool known = vm.mechanism == cluster::Mechanism::none;
        check.add({.code = known ? "vm-no-mechanism" : "mechanism-unknown",
                   .status = known ? Severity::warning : Severity::unknown,
                   .message = known ? "Nothing delays the stop of a VM, so it is not protected."
                                    : "Could not check whether anything delays the stop of a VM.",
                   .objects = {vm.vmi},
                   .fix = Fix{.text = "This command shows the reason and the fix for each VM.",
                              .commands = {installation.commands.query("protection -A")}}});
    }
}

/// check_kubelets() reports the nodes whose settings are unknown.
cluster::KubeletWords kubelet_periods(const Input& input) {
    cluster::KubeletWords periods;
    for (const auto& [node, agent] :
         reported_agents(input).value_or(ByName<const fleet::AgentStatus*>{})) {
        if (const auto& kubelet = agent->kubelet; kubelet && agent->fresh) {
            periods.emplace(node, fleet::graces_in(*kubelet));
        }
    }
    return periods;
}

void check_reserves(const Installation& installation, const std::vector<cluster::VmProtection>& vms,
                    Check& check) {
    Finding no_time{.code = "vm-no-time",
                    .status = Severity::warning,
                    .message = "A VM's shutdown reserve leaves it no time to migrate."};
    Finding older{.code = "vm-older-hook",
                  .status = Severity::warning,
                  .message = fmt::format(cluster::older_hook_text, "a VM")};
    ByName<remedy::Remedy> remedies;
    for (const auto& vm : vms) {
        const bool too_big = vm.answer.verdict == migration::ProtectionVerdict::too_big;
        if (vm.reserve_too_long || (vm.needs_launcher && too_big)) {
            no_time.objects.push_back(vm.vmi);
            remedies.emplace(vm.vmi, cluster::protection_remedy(vm));
        }
        if (relies_on_older_hook(vm)) {
            older.objects.push_back(vm.vmi);
        }
    }
    if (!no_time.objects.empty()) {
        check.add(with_vm_fix(installation, std::move(no_time),
                              [&remedies](const std::string& vm) { return remedies.at(vm); }));
    }
    if (!older.objects.empty()) {
        check.add(with_vm_fix(installation, std::move(older), cluster::hook_remedy));
    }
}

void check_reserve_annotations(const Input& input, Check& check) {
    for (const auto& vmi : input.dump.objects.vmis) {
        if (cluster::is_running(vmi) && cluster::has_invalid_reserve(vmi)) {
            check.add({.code = "vm-reserve-invalid",
                       .status = Severity::warning,
                       .message = fmt::format("On a VM, {}.", cluster::invalid_reserve_text),
                       .objects = {cluster::full_name(vmi.meta)},
                       .fix = Fix{.text = "Correct it on the VMI and in the VM's template."}});
        }
    }
}

}  // namespace

void check_config(const Installation& installation, Check& check) {
    const auto* config = installation.config;
    for (const auto& other : installation.input.dump.objects.configs) {
        if (&other != config) {
            check.add({.code = "config-ignored",
                       .status = Severity::warning,
                       .message = "A ScoutConfig is ignored, because its name is not default.",
                       .objects = {"ScoutConfig/" + other.meta.name},
                       .fix = Fix{.text = "Put its settings into the ScoutConfig default."}});
        }
    }
    if (config == nullptr) {
        if (check.has_read("ScoutConfig")) {
            check.pass("There is no ScoutConfig, so the defaults apply.");
        }
        return;
    }
    auto errors = installation.settings.faults;
    const auto* in_force = kube::find_condition(config->conditions, "InForce");
    const bool observed = in_force != nullptr && config->observed_generation >= config->generation;
    if (errors.empty() && observed && !kube::is_true(in_force)) {
        errors.push_back(in_force->message.str());
    }
    if (!errors.empty()) {
        check.add(
            {.code = "config-rejected",
             .message = "The aggregator ignores invalid settings in the ScoutConfig.",
             .details = std::move(errors),
             .fix = Fix{.text = "Correct these settings.",
                        .commands = {installation.commands.kubectl("edit scoutconfig default")}}});
    } else if (!observed) {
        check.unknown("the leader has not reported on its current version",
                      read_aggregator_log(installation, "it has not, if this lasts"));
    }
    check.pass("The aggregator has accepted the ScoutConfig.");
}

void check_evacuation(const Installation& installation, Check& check) {
    if (!knows_mode(installation, check)) {
        return;
    }
    if (!installation.evacuates()) {
        check.add(evacuation_off(installation));
    } else if (installation.config != nullptr) {
        check_protecting(installation, check);
    }
    check.pass(
        fmt::format("Evacuation is on: {}.", cluster::summary(installation.settings.evacuation)));
}

void check_kubevirt(const Installation& installation, Check& check) {
    const auto* kubevirt = installation.kubevirt;
    if (kubevirt == nullptr) {
        if (check.has_read("KubeVirt")) {
            check.add({.code = "kubevirt-missing",
                       .status = Severity::warning,
                       .message = "KubeVirt is not deployed, so there are no VMs to protect.",
                       .fix = Fix{.text = "Install KubeVirt."}});
        }
        return;
    }
    check_kubevirt_version(*kubevirt, check);
    if (!kubevirt->phase.empty() && kubevirt->phase != "Deployed") {
        check.add(
            {.code = "kubevirt-not-deployed",
             .status = Severity::warning,
             .message = fmt::format("KubeVirt is in phase {}.", kubevirt->phase.view()),
             .fix = Fix{.text = "Its conditions show what it waits for.",
                        .commands = {installation.commands.kubectl("describe kubevirt -A")}}});
    }
    check.pass(fmt::format("KubeVirt {} is supported.", kubevirt->observed_version.view()));
}

void check_mechanism(const Installation& installation, Check& check) {
    if (!installation.evacuates()) {
        return;
    }
    check_plugin(installation, check);
    std::vector<std::string> without_hook;
    if (check.has_read("VirtualMachineInstance")) {
        const auto& input = installation.input;
        const auto vms = cluster::dump_protections(input.dump, kubelet_periods(input),
                                                   !input.why_unread("Plugin"));
        check_reserves(installation, vms, check);
        check_reserve_annotations(input, check);
        for (const auto& vm : vms) {
            // A VM that KubeVirt would not migrate gains nothing from a hook.
            if (vm.answer.verdict != migration::ProtectionVerdict::strategy &&
                vm.answer.verdict != migration::ProtectionVerdict::not_migratable) {
                check_launcher(installation, vm, without_hook, check);
            }
        }
    }
    if (!without_hook.empty()) {
        check.add(needs_hook(installation, std::move(without_hook)));
    }
    check.pass(installation.plugin_works()
                   ? "The preStop hook and KubeVirt's gate Plugins delay the stop of VMs."
                   : "The preStop hook delays the stop of VMs, and needs no feature gate.");
}

void check_eviction_strategy(const Installation& installation, Check& check) {
    using migration::EvictionStrategy;
    if (installation.kubevirt == nullptr) {
        check.has_read("KubeVirt");
        return;
    }
    const auto of_cluster = installation.kubevirt->eviction_strategy.view();
    if (migration::effective_strategy("", of_cluster) == EvictionStrategy::none) {
        check.add({.code = "cluster-strategy-none",
                   .status = Severity::warning,
                   .message = "KubeVirt does not migrate evicted VMs by default, so only VMs with "
                              "their own evictionStrategy can be protected.",
                   .fix = set_eviction_strategy(installation)});
    }
    check.has_read("VirtualMachineInstance");
    Finding finding{.code = "vm-strategy-none",
                    .status = Severity::warning,
                    .message = "A VM is not protected, because its evictionStrategy is None."};
    for (const auto& vmi : installation.input.dump.objects.vmis) {
        const auto own = vmi.eviction_strategy.view();
        if (cluster::is_running(vmi) && !own.empty() &&
            migration::effective_strategy(own, of_cluster) == EvictionStrategy::none) {
            finding.objects.push_back(fmt::format("{}/{}", vmi.meta.space.view(), vmi.meta.name));
        }
    }
    if (!finding.objects.empty()) {
        check.add(with_vm_fix(installation, std::move(finding), [](const std::string& vm) {
            return remedy::Remedy{.text =
                                      "set evictionStrategy: LiveMigrateIfPossible in the VM's "
                                      "template, and restart the VM",
                                  .actions = remedy::change_and_restart(vm)};
        }));
    }
    check.pass(fmt::format("The default eviction strategy is {}.", of_cluster));
}

}  // namespace scout::doctor
