// SPDX-License-Identifier: Apache-2.0
#include "drain/stop_review.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "rehearsal/stop_review.h"

namespace scout::drain {
namespace {

namespace remedy = migration::remedy;
using rehearsal::forbids_stop;

}  // namespace

remedy::Review review_stop(const cluster::Guard& guard, const Request& request,
                           const std::string& vm, const std::vector<std::string>& others) {
    return rehearsal::review_stop(guard, vm, request.stop.contains(vm), others);
}

bool is_transient(const PlannedVm& vm, const Request& request) {
    constexpr std::string_view kubevirt_down = "kubevirt-down";
    const auto passes = [kubevirt_down](const remedy::Risk& risk) {
        return !forbids_stop(risk) || risk.code == cluster::disruption_budget_rule ||
               risk.code == kubevirt_down;
    };
    const bool may_stop = request.stop.contains(vm.vmi) || request.accepted_stops.contains(vm.vmi);
    return may_stop ? std::ranges::all_of(vm.stop_risks, passes)
                    : vm.cause == kubevirt_down || vm.disk_issue == "busy";
}

std::string why_left(const PlannedVm& vm) {
    auto reasons = vm.reasons;
    if (std::ranges::any_of(vm.stop_risks, forbids_stop)) {
        reasons.push_back("it must not be stopped. " + risks_text(vm.stop_risks));
    }
    return fmt::format("{}", fmt::join(reasons, "; "));
}

}  // namespace scout::drain
