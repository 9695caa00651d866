// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/protection_causes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"

namespace scout::cli {
namespace {

using cluster::VmProtection;
using migration::ProtectionVerdict;

/// By the reason of KubeVirt's condition LiveMigratable.
constexpr auto migratable_fixes = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"DisksNotLiveMigratable", "move the VM's disks to ReadWriteMany storage"},
    {"HostDeviceNotLiveMigratable",
     "remove the host device or GPU and restart the VM, or plan for its downtime"},
    {"InterfaceNotLiveMigratable",
     "use the masquerade binding for the VM's pod network, then restart the VM"},
});

/// The reason without the details that differ between VMs.
std::string shared_reason(const VmProtection& vm) {
    const auto& answer = vm.answer;
    if (answer.verdict != ProtectionVerdict::too_big) {
        return answer.why.substr(0, std::min(answer.why.find(" ("), answer.why.find("; ")));
    }
    if (!answer.needed || *answer.needed <= answer.budget.ends) {
        return "more time would not help with the current migration settings";
    }
    return answer.budget.limit == migration::StopLimit::kubelet
               ? "the kubelet's grace period is too short"
               : "the VM's grace period is too short";
}

std::string migratable_fix(const VmProtection& vm) {
    for (const auto& [reason, fix] : migratable_fixes) {
        if (vm.answer.why.starts_with(reason)) {
            return std::string{fix};
        }
    }
    return "correct the cause above in the VM's spec or volumes, then restart the VM";
}

}  // namespace

std::vector<ProtectionCause> protection_causes(const std::vector<VmProtection>& vms) {
    std::map<std::tuple<ProtectionVerdict, std::string, std::string_view>, ProtectionCause> groups;
    for (const auto& vm : vms) {
        const auto verdict = vm.answer.verdict;
        if (verdict == ProtectionVerdict::guarded) {
            continue;
        }
        const auto reason = shared_reason(vm);
        // The advice about targets stands for the reason that rules out most nodes.
        const auto kind =
            verdict == ProtectionVerdict::no_target ? std::string_view{vm.advice} : "";
        auto& group = groups[{verdict, reason, kind}];
        const bool is_first = group.example == nullptr;
        group.reason = is_first || group.reason == vm.answer.why ? vm.answer.why : reason;
        if (is_first || (verdict == ProtectionVerdict::too_big &&
                         vm.answer.needed > group.example->answer.needed)) {
            group.example = &vm;
        }
        group.vms.push_back(vm.vmi);
    }
    std::vector<ProtectionCause> causes;
    causes.reserve(groups.size());
    for (auto& entry : groups) {
        causes.push_back(std::move(entry.second));
    }
    std::ranges::stable_sort(causes, std::greater{},
                             [](const ProtectionCause& each) { return each.vms.size(); });
    return causes;
}

std::string hook_fix(const std::string& vm, std::size_t count,
                     const migration::PrintedCommands& commands) {
    return fmt::format("to add the preStop hook, restart or migrate {}: {}",
                       count == 1 ? "the VM once" : "each VM once, for example",
                       commands.action("migrate " + shell_word(vm)));
}

std::string protection_fix(const VmProtection& vm, std::size_t count,
                           const migration::PrintedCommands& commands) {
    const auto verdict = vm.answer.verdict;
    if (vm.advises_hook) {
        return hook_fix(vm.vmi, count, commands);
    }
    if (verdict == ProtectionVerdict::no_target) {
        return fmt::format("{}; for each node's reason, run: {}", vm.advice,
                           commands.query("where " + shell_word(vm.vmi)));
    }
    if (verdict == ProtectionVerdict::node_not_ready) {
        return fmt::format("{}; for details, run: {}", vm.advice,
                           commands.query("describe " + shell_word("node/" + vm.node)));
    }
    if (!vm.advice.empty() || verdict == ProtectionVerdict::guarded) {
        return vm.advice;
    }
    if (verdict == ProtectionVerdict::not_migratable) {
        return migratable_fix(vm);
    }
    if (verdict == ProtectionVerdict::strategy) {
        return "if no external controller migrates it, set evictionStrategy: LiveMigrate in the "
               "VM's template";
    }
    return verdict == ProtectionVerdict::unknown ? "see what is known about its migration: " +
                                                       commands.query("where " + shell_word(vm.vmi))
                                                 : std::string{};
}

}  // namespace scout::cli
