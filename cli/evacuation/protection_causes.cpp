// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/protection_causes.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace scout::cli {
namespace {

using cluster::VmProtection;
using migration::ProtectionVerdict;

/// The reason without the details that differ between VMs.
std::string shared_reason(const VmProtection& vm) {
    const auto& answer = vm.answer;
    if (answer.verdict != ProtectionVerdict::too_big) {
        return answer.why.substr(0, std::min(answer.why.find(" ("), answer.why.find("; ")));
    }
    if (!answer.needed || *answer.needed <= answer.budget.ends) {
        return "more time would not help with the current migration settings";
    }
    if (vm.reserve_too_long) {
        return "the guest's shutdown reserve leaves too little of the kubelet's grace period";
    }
    if (vm.needs_launcher && answer.budget.limit != migration::StopLimit::kubelet) {
        return "the grace period of the present launcher pod is too short";
    }
    return answer.budget.limit == migration::StopLimit::kubelet
               ? "the kubelet's grace period is too short"
               : "the VM's grace period is too short";
}

/// The fix for the VM with the highest value also suits the others of its group.
std::chrono::seconds time_to_add(const VmProtection& vm) {
    constexpr std::chrono::seconds none{0};
    const bool webhook_adds = vm.answer.budget.limit == migration::StopLimit::pod;
    return vm.answer.needed.value_or(none) - (webhook_adds ? vm.reserve.value_or(none) : none);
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
        auto& group = groups[{verdict, reason, vm.target_cause}];
        const bool is_first = group.example == nullptr;
        group.reason = is_first || group.reason == vm.answer.why ? vm.answer.why : reason;
        if (is_first || (verdict == ProtectionVerdict::too_big &&
                         time_to_add(vm) > time_to_add(*group.example))) {
            group.example = &vm;
        }
        group.vms.push_back(vm.vmi);
        group.members.push_back(&vm);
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

}  // namespace scout::cli
